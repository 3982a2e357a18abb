/**
 * Hard limit on the size of a request, regardless of `--max-request-bytes`.
 *
 * Each byte of a request is checksummed and copied several times on its way to the log, the peers and the state
 * machine. At this size, that work blocks the event loop for about as long as followers wait for a heartbeat. The JSON
 * form of such a request also still fits in one string, which V8 limits to 512 MiB.
 */
export const hardMaxRequestBytes = 128 * 1024 * 1024
