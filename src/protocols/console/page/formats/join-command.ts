/** The command that starts a new member. */

import { quoteShellWord } from '../../../../base/shell-word.ts'
import { formatMemberAddCommand } from '../../../../rules/member-add-command.ts'

/** Each list of URLs is separated by commas. */
export interface NewMember {
  readonly name: string
  readonly dataDir: string
  readonly peerUrls: string
  readonly clientUrls: string
}

/** A member can listen only on an IP address or localhost, so other host names become all interfaces. */
function toListenUrl(url: string): string {
  return url.replace(/^(https?:\/\/)(?!localhost:|[\d.]+:|\[)[^:/]+/, (_, scheme: string) => `${scheme}0.0.0.0`)
}

function splitUrls(list: string): string[] {
  return list.split(/[\s,]+/).filter((url) => url !== '')
}

/** @param endpoints client URLs of running members */
export function buildAddCommand({ name, peerUrls }: NewMember, user: string, endpoints: readonly string[]): string {
  return formatMemberAddCommand(name, splitUrls(peerUrls), [`--endpoints=${endpoints.join()}`, `--user=${user}`])
}

/** @param joinUrls peer URLs of running members */
export function buildJoinCommand(
  { name, dataDir, peerUrls, clientUrls }: NewMember,
  joinUrls: readonly string[],
): string {
  const listenOn = (list: string) => [...new Set(splitUrls(list).map(toListenUrl))].join()
  const flags = {
    name,
    'data-dir': dataDir,
    'listen-peer-urls': listenOn(peerUrls),
    'initial-advertise-peer-urls': splitUrls(peerUrls).join(),
    'listen-client-urls': listenOn(clientUrls),
    'advertise-client-urls': splitUrls(clientUrls).join(),
    join: joinUrls.join(),
  }
  return ['keelson', ...Object.entries(flags).map(([flag, value]) => quoteShellWord(`--${flag}=${value}`))].join(
    ' \\\n  ',
  )
}
