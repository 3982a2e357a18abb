/** The limits that raise a NOSPACE alarm. The keys appear in log entries and in a metric's label. */
export const spaceLimits = {
  quota: { name: 'the storage quota (--quota-backend-bytes)', remedy: 'raise --quota-backend-bytes' },
  memory: { name: 'the memory budget', remedy: 'give the members more memory' },
} as const

export type SpaceLimit = keyof typeof spaceLimits

export function parseSpaceLimit(text: string | undefined): SpaceLimit | undefined {
  return text === 'quota' || text === 'memory' ? text : undefined
}
