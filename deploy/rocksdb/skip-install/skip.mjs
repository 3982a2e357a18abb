#!/usr/bin/env node
/**
 * Intentionally empty: this runs as the install script of `rocksdb`.
 *
 * The real `node-gyp-build` test-loads the prebuilt binary, which aborts on Node.js 21 and later, and then compiles RocksDB. npm 10.9
 * and 11.13 ignore `allowScripts`, and `ignore-scripts` would also turn off Keelson's own `prepare` and `prestart` scripts.
 */
