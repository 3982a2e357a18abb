/**
 * Replaces the defaults of Node.js that differ from those of a Go program. Every program imports this module before its
 * other work.
 */
import { getDefaultAutoSelectFamilyAttemptTimeout, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { addressAttemptMs } from '../io/dns/address-order.ts'
import { replaceDnsLookup } from '../io/dns/lookup.ts'
import { emulateDefaultAction } from './stop-signals.ts'

emulateDefaultAction()

// By default SIGUSR1 opens an unauthenticated debugger and SIGUSR2 kills the process. Log rotation scripts send both;
// etcd ignores them.
for (const signal of ['SIGUSR1', 'SIGUSR2'] as const) process.on(signal, () => undefined)

replaceDnsLookup()
setDefaultAutoSelectFamilyAttemptTimeout(Math.max(addressAttemptMs, getDefaultAutoSelectFamilyAttemptTimeout()))
