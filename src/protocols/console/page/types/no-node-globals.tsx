/** Fails the page's type check if Node.js's globals become visible again. */

// @ts-expect-error: a browser has no `Buffer`
export type NodeBuffer = typeof Buffer
