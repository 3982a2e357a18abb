/**
 * True while `deploy/train-code-caches.ts` runs this program, which then saves its code cache at exit. V8 accepts a cache only under
 * the flags that it was saved with, so the program must not change a V8 flag.
 */
export const isTraining = process.env['_KEELSON_TRAINING'] === '1'
