/** The heap that V8 uses for a Latin-1 string, including its header and one pointer to it. */
export function stringHeapBytes(length: number): number {
  return 32 + length
}
