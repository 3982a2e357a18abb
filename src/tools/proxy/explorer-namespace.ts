/** Applies `--namespace` to the Explorer service. */
import { createHash } from 'node:crypto'
import { type EditRequest, type EditResponse, ExplorerService, type Weight } from '../../generated/keelson/explorer.ts'
import { type Rewrite, rewriteEntry } from './forward.ts'

export function explorerRewrites(namespace: string): [string, Rewrite][] {
  const { tree, search, weigh, history, changes, locks, preview, apply } = ExplorerService.methods
  const strip = (key: string): string => key.slice(namespace.length)
  const stripKey = <T extends { readonly key: string }>(item: T): T => ({ ...item, key: strip(item.key) })
  const stripWeight = (weight: Weight): Weight => ({ ...weight, prefix: strip(weight.prefix) })
  const addPrefix = <R extends { readonly prefix: string; readonly namespaceBytes: number }>(request: R): R => ({
    ...request,
    prefix: namespace + request.prefix,
    namespaceBytes: namespace.length + Math.min(request.namespaceBytes, request.prefix.length),
  })
  const edit = {
    request: (request: EditRequest): EditRequest => ({
      ...request,
      edit: addNamespaceToEdit(namespace, request),
      // The sum must not overflow the 32-bit field.
      namespaceBytes: Math.min(namespace.length + request.namespaceBytes, 0xffff_ffff),
    }),
    response: (response: EditResponse): EditResponse => ({
      ...response,
      changes: response.changes.map(stripKey),
      next: strip(response.next),
      isNamespaced: true,
      namespaceHash: createHash('sha256').update(response.namespaceHash).update(namespace, 'latin1').digest('hex'),
    }),
  }
  return [
    rewriteEntry(tree, {
      request: (request) => ({ ...request, prefix: namespace + request.prefix, from: namespace + request.from }),
      response: (response) => ({ ...response, entries: response.entries.map(stripKey), next: strip(response.next) }),
    }),
    rewriteEntry(search, {
      request: addPrefix,
      response: (response) => ({ ...response, matches: response.matches.map(stripKey) }),
    }),
    rewriteEntry(weigh, {
      request: addPrefix,
      response: ({ weights, total, ...rest }) => ({
        ...rest,
        weights: weights.map(stripWeight),
        total: total && stripWeight(total),
      }),
    }),
    rewriteEntry(history, { request: (request) => ({ ...request, key: addNamespace(namespace, request.key) }) }),
    rewriteEntry(changes, {
      request: (request) => ({ ...request, prefix: namespace + request.prefix }),
      response: (response) => ({
        ...response,
        revisions: response.revisions.map((revision) => ({
          ...revision,
          keys: revision.keys.map(stripKey),
          commonPrefix: strip(revision.commonPrefix),
        })),
      }),
    }),
    rewriteEntry(locks, {
      request: ({ prefix }) => ({ prefix: namespace + prefix }),
      response: (response) => ({
        ...response,
        locks: response.locks.map((lock) => ({
          ...lock,
          name: strip(lock.name),
          blockedBy: strip(lock.blockedBy),
          claims: lock.claims.map(stripKey),
        })),
      }),
    }),
    rewriteEntry(preview, edit),
    rewriteEntry(apply, edit),
  ]
}

/** An empty prefix means the whole namespace. An empty key stays empty, so that the member rejects it. */
function addNamespace(namespace: string, key: string, isPrefix = false): string {
  return key === '' && !isPrefix ? '' : namespace + key
}

function addNamespaceToEdit(namespace: string, { edit }: EditRequest): EditRequest['edit'] {
  switch (edit?.case) {
    case 'revert': {
      const { key, prefix, from } = edit.value
      return {
        ...edit,
        value: { ...edit.value, key: addNamespace(namespace, key, prefix), from: addNamespace(namespace, from) },
      }
    }
    case 'copy':
    case 'rename': {
      const { from, to, prefix, batched, start, end } = edit.value
      return {
        ...edit,
        value: {
          from: addNamespace(namespace, from, prefix),
          to: addNamespace(namespace, to, prefix),
          prefix,
          batched,
          start: addNamespace(namespace, start),
          end: addNamespace(namespace, end),
        },
      }
    }
    case 'import': {
      const entries = edit.value.entries.map(({ key, value }) => ({ key: addNamespace(namespace, key), value }))
      return { ...edit, value: { entries } }
    }
    case undefined:
      return edit
  }
}
