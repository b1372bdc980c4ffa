/* The entry guard: explains in one line why the store cannot run here. */
'use strict';
if (process.platform === 'win32') {
  process.stderr.write(
    'kvstore: the store does not run on Windows. Run it in WSL 2, or with Docker Compose.\n',
  );
  process.exit(1);
}
require('./check-node.cjs');
