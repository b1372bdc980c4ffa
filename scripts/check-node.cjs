/* Ends a Node.js that is too old, in syntax that such a one understands. */
'use strict';
const oldest = require('../package.json').engines.node.replace('>=', '');
const found = process.versions.node;
if (found.localeCompare(oldest, 'en', { numeric: true }) < 0) {
  process.stderr.write(
    `kvstore: needs Node.js ${oldest} or later, found v${found}. Install it from https://nodejs.org.\n`,
  );
  process.exit(1);
}
