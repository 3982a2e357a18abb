/**
 * Runs scenario files for quorums.
 *
 *   committed cfg=(1,2,3) cfgj=(2,4) idx=(7,_,9,4)    the committed index, with a chart of the voters' indexes
 *   vote      cfg=(1,2,3) votes=(y,_,n)               the result of a vote
 *
 * `idx` and `votes` give one value per voter, in the order of `cfg` and then `cfgj`. `_` marks a voter that has not
 * responded. `cfgj` is the second set of a joint configuration, which `cfgj=zero` leaves out.
 */
import type { Index, MemberId } from '../../src/consensus/raft/entry.ts'
import { pollOutcome, reachedByQuorum } from '../../src/consensus/raft/quorum.ts'
import { MalformedScenario, type Stanza } from './datadriven.ts'
import { runStanzas } from './run-stanzas.ts'

const outcomeNames = { open: 'VotePending', won: 'VoteWon', lost: 'VoteLost' }

/** @returns one message per failed stanza */
export function runQuorumFile(path: string): string[] {
  return runStanzas(path, runCommand)
}

function runCommand({ command, args }: Stanza): string {
  if (command !== 'vote' && command !== 'committed') throw new MalformedScenario(`unknown command: ${command}`)
  const sets = ['cfg', 'cfgj']
    .map((name) => [...new Set(args.values(name).filter((id) => id !== 'zero'))].map(BigInt))
    .filter((set) => set.length > 0)
  const named = [...new Set(sets.flat())]
  const voters = named.toSorted((a, b) => Number(a - b))
  const texts = args.values(command === 'vote' ? 'votes' : 'idx')
  if (texts.length !== named.length) {
    const ids = voters.map((id) => `${id}:{}`).join(' ')
    const values = texts.map((text) => ({ _: 0, n: 1, y: 2 })[text] ?? text).join(' ')
    return `error: mismatched input (explicit or _) for voters map[${ids}]: [${values}]`
  }
  const responses = <T>(parse: (text: string) => T): Map<MemberId, T> =>
    new Map(named.flatMap((id, i) => (texts[i] === '_' ? [] : [[id, parse(texts[i] ?? '')] as const])))

  if (command === 'vote') return `${outcomeNames[pollOutcome(sets, responses(parseVote))]}\n`
  const held = responses(parseIndex)
  const index = reachedByQuorum(sets, (id) => held.get(id) ?? 0)
  return `${picture(voters, held)}${Number.isFinite(index) ? index : '∞'}\n`
}

/**
 * Draws one line per voter. The bar's length is the number of voters with a lower index:
 *
 *          idx
 *   x>     101    (id=1)
 *   ?        0    (id=2)
 */
function picture(voters: readonly MemberId[], held: ReadonlyMap<MemberId, Index>): string {
  if (voters.length === 0) return '<empty majority quorum>'
  const indexes = voters.map((id) => held.get(id) ?? 0)
  const lines = voters.map((id, i) => {
    const index = indexes[i] ?? 0
    const ahead = indexes.filter((other) => other < index).length
    const bar = held.has(id) ? `${'x'.repeat(ahead)}>` : '?'
    return `${bar.padEnd(voters.length + 1)} ${String(index).padStart(5)}    (id=${id.toString(16)})\n`
  })
  return `${' '.repeat(voters.length)}    idx\n${lines.join('')}`
}

function parseVote(text: string): boolean {
  if (text !== 'y' && text !== 'n') throw new MalformedScenario(`unknown vote: ${text}`)
  return text === 'y'
}

function parseIndex(text: string): Index {
  const index = Number(text)
  if (!Number.isSafeInteger(index) || index <= 0) throw new MalformedScenario(`not an index: ${text}`)
  return index
}
