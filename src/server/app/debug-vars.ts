/** `/debug/vars`: the variables that Go programs publish through expvar, filled with Node's equivalents. */

import { readFileSync } from 'node:fs'
import { hexId } from '../../base/bytes.ts'
import { redactArguments } from '../../base/redact.ts'
import type { Config } from '../config/config.ts'
import { urlStrings } from '../config/urls.ts'
import type { Host } from '../member/host.ts'

export function debugVars(
  host: Host,
  { advertisePeerUrls }: Pick<Config, 'advertisePeerUrls'>,
): Record<string, unknown> {
  const { heapTotal, heapUsed, external, arrayBuffers, rss } = process.memoryUsage()
  const { term, leader, role, commit, applied, lastIndex } = host.member.consensus.status()
  return {
    cmdline: redactArguments(process.argv),
    file_descriptor_limit: fileDescriptorLimit(),
    memstats: { Alloc: heapUsed, HeapAlloc: heapUsed, HeapSys: heapTotal, Sys: rss, External: external, arrayBuffers },
    // For the join flags of other stores, which name a client address, and have no login to list the members with.
    peer_urls: urlStrings(advertisePeerUrls),
    'raft.status': {
      id: hexId(host.memberId),
      term,
      lead: hexId(leader),
      raftState: role,
      commit,
      applied,
      lastIndex,
    },
  }
}

/** The soft limit on open files, or 0 if the system does not report it. */
function fileDescriptorLimit(): number {
  if (process.platform !== 'linux') return 0
  const line = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'))
  return Number(line?.[1] ?? 0)
}
