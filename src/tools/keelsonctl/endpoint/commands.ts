/** The subcommands of `endpoint`. */
import type { Group } from '../shared/command.ts'
import { endpointHashKv } from './hashkv.ts'
import { endpointHealth } from './health.ts'
import { endpointStatus } from './status.ts'

export const endpoint: Group = {
  name: 'endpoint',
  summary: 'Asks each endpoint for its own health, status or hash',
  commands: [endpointHashKv, endpointHealth, endpointStatus],
}
