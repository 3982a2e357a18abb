/**
 * Sets the clocks of a process. `$KEELSON_TEST_UPTIME_MS` is added to the time since its start, as if it had run for that
 * long. `$KEELSON_TEST_PAST_MS` sets the wall clock back.
 */
const uptimeMs = Number(process.env.KEELSON_TEST_UPTIME_MS ?? 0)
const pastMs = Number(process.env.KEELSON_TEST_PAST_MS ?? 0)

const now = performance.now.bind(performance)
const uptime = process.uptime
performance.now = () => now() + uptimeMs
process.uptime = () => uptime() + uptimeMs / 1000
Object.defineProperty(performance, 'timeOrigin', { value: performance.timeOrigin - uptimeMs - pastMs })

if (pastMs !== 0) {
  const wallMs = Date.now
  Date.now = () => wallMs() - pastMs
  globalThis.Date = new Proxy(Date, {
    construct: (real, given, target) => Reflect.construct(real, given.length === 0 ? [Date.now()] : given, target),
  })
}
