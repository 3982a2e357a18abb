/** Links log lines and metrics to a trace, using OpenTelemetry's field names `trace_id` and `span_id`. */

/** Returns no fields without a span. `traceparent` has the form `00-<trace>-<span>-01` (W3C Trace Context). */
export function traceIds(span: { readonly traceparent: string } | undefined): Readonly<Record<string, string>> {
  if (span === undefined) return {}
  const { traceparent } = span
  return { trace_id: traceparent.slice(3, 35), span_id: traceparent.slice(36, 52) }
}
