/* The entry guard: syntax that every node understands, nothing native, nothing imported. */
'use strict';
if (process.platform === 'win32') {
  process.stderr.write(
    'kvstore: the store does not run on Windows. Run it in WSL 2, or with Docker Compose.\n',
  );
  process.exit(1);
}
var need = [26, 10];
var have = process.versions.node.split('.').map(Number);
if (have[0] < need[0] || (have[0] === need[0] && have[1] < need[1])) {
  process.stderr.write(
    'kvstore needs Node.js >= ' +
      need.join('.') +
      ', this is ' +
      process.version +
      ': run it through npm (`npm start`), which uses the pinned one; if that is missing, run `npm run prepare`.\n',
  );
  process.exit(1);
}
