/** Holds the ID of a process that has restarted itself. The prefix `KEELSON_` would make the variable a flag. */
export const restartedVariable = '_KEELSON_RESTARTED'
