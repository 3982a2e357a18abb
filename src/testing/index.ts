/** The public API of `keelson/testing`. */
export type { TestServerOptions } from './options.ts'
export { type LeaseTime, TestServer } from './test-server.ts'
