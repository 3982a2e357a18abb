/** The subcommands of `k8s`. */
import type { Group } from '../shared/command.ts'
import { k8sAgent } from './restore/commands.ts'
import { k8sStatus } from './status.ts'

export const k8s: Group = {
  name: 'k8s',
  summary: 'Inspects and serves a release on Kubernetes',
  commands: [k8sAgent, k8sStatus],
}
