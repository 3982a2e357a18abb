/**
 * The settings of Node.js that do not depend on the memory limit. The server applies them by restarting itself (`startup-settings.ts`).
 * `npm start`, the image, the chart and the systemd unit also set them, for a server that cannot restart.
 */
export const runtimeEnvironment = {
  /** Log syncs and RocksDB share this thread pool. */
  UV_THREADPOOL_SIZE: '8',
} as const
