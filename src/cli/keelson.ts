#!/usr/bin/env node
/**
 * `keelson`: the server. Parses the command line, then runs one member until a signal or a fault stops it. Like `etcd`,
 * it also provides two proxies, `keelson gateway` and `keelson grpc-proxy`. Subcommands such as `keelson vault` accept
 * the command lines of the other stores that it can replace.
 */
import { loadProgram } from '../platform/process/load-program.ts'

const { exports, saveCodeCache } = await loadProgram('keelson', () => import('./run-keelson.ts'))
await exports.runKeelson(saveCodeCache)
