// Stands in for @types/node, which a bundled library's types refer to. The page's type check then rejects Node.js's globals,
// also in the files that the page shares with the server.
export {}
