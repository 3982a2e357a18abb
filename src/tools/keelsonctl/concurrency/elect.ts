/** `elect`: campaigns in an election, or observes its leader. */

import { type Grant, runOnce, unwrap } from '../../../client/exclusive.ts'
import { getRequest } from '../../../client/kv-messages.ts'
import { defaultTtlSeconds } from '../../../client/session.ts'
import { KvService } from '../../../generated/etcdserverpb/kv.ts'
import { badArguments, ExitCode, Failure } from '../../../platform/command-line/failure.ts'
import { bool } from '../../../platform/command-line/flags.ts'
import { whenAborted } from '../../../platform/io/clock.ts'
import { command } from '../shared/command.ts'
import { Interrupt } from '../shared/interrupt.ts'
import { rangeReport } from '../shared/kv-report.ts'
import { toWireKeyValue } from '../shared/messages.ts'
import type { Session } from '../shared/session.ts'

export const elect = command({
  name: 'elect',
  usage: 'elect <election-name> [proposal]',
  summary: 'Campaigns in an election among clients, or follows its leader',
  examples: ['elect scheduler 10.0.0.7:9000', 'elect -l scheduler'],
  description: `Campaigns with a proposal, such as an address: waits to be elected, prints the key, and remains leader until
interrupted. Exits with 1 if its key or lease is deleted. With -l, prints the current leader and every change of leader.`,
  flags: { listen: bool('print each new leader instead of campaigning', false, 'l') },
  async run({ session, flags, args }) {
    session.rejectFormats('table')
    const [name, proposal] = args
    if (name === undefined || args.length > 2) {
      throw badArguments('elect takes one election name argument and an optional proposal argument')
    }
    if (flags.listen) {
      if (proposal !== undefined) throw badArguments('proposal given but -l is set')
      return observe(session, name)
    }
    if (proposal === undefined) throw badArguments('no proposal argument but -l not set')
    return campaign(session, name, proposal)
  },
})

async function observe(session: Session, name: string): Promise<void> {
  using interrupt = new Interrupt()
  const election = (await session.client()).election(name)
  for await (const { header, kv } of election.observe({ signal: interrupt.signal })) {
    await session.print(rangeReport({ header, kvs: [toWireKeyValue(kv)], more: false, count: 0 }, session.globals))
  }
}

async function campaign(session: Session, name: string, proposal: string): Promise<void> {
  const client = await session.client()
  using interrupt = new Interrupt({ handlesHangUp: true })
  const lead = async ({ key, lost }: Grant): Promise<void> => {
    const response = await client.call(KvService.methods.range, getRequest(key, {}))
    await session.print(rangeReport(response, { hex: session.globals.hex }))
    await Promise.race([whenAborted(interrupt.signal), whenAborted(lost)])
    if (lost.aborted) throw new Failure(ExitCode.Error, 'elect: session expired', { cause: lost.reason })
  }
  const options = { ttlSeconds: defaultTtlSeconds, value: proposal, signal: interrupt.signal }
  const { result } = await runOnce(client, name, (_, grant) => lead(grant), options)
  unwrap(result)
}
