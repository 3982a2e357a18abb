#!/usr/bin/env node
/**
 * Intentionally empty: this runs as the install script of `rocksdb`.
 *
 * The real `node-gyp-build` test-loads the prebuilt binary, which aborts, and then compiles RocksDB. Older releases of npm, such as
 * 11.13, ignore `allowScripts`, and `ignore-scripts` would also turn off Keelson's own `prepare` and `prestart` scripts.
 */
