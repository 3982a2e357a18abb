/**
 * The settings of Node.js for every member. The server applies them by restarting itself (`startup-settings.ts`).
 * `npm start`, the image, the chart and the systemd unit also set them, for a server that cannot restart.
 */
export const runtimeEnvironment = {
  /** A larger young generation uses more memory without raising throughput. */
  NODE_OPTIONS: '--max-semi-space-size=8',
  /** Log syncs and RocksDB share this thread pool. */
  UV_THREADPOOL_SIZE: '8',
} as const
