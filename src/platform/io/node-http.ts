/**
 * The values of `node:http`. Importing that module evaluates all of its exports, and `WebSocket` loads Node.js's whole `fetch`
 * implementation, which takes 12 MiB and slows each start. Other files import only types from `node:http`.
 */
import type * as http from 'node:http'

export const { Agent, createServer, request, ServerResponse, STATUS_CODES } = process.getBuiltinModule('node:http')
export type Agent = http.Agent
export type ServerResponse = http.ServerResponse
