const lengthMin = 16

/**
 * Returns the key that members and the controller use to sign their calls: `text` with whitespace trimmed.
 * @param source the file or Secret that holds the text.
 * @throws an error naming the source if the text is too short
 */
export function parseLifecycleSecret(text: string, source: string): Buffer {
  const { length } = text.trim()
  if (length < lengthMin) throw new Error(`${source} holds a secret of ${length} characters: use ${lengthMin} or more`)
  return Buffer.from(text.trim())
}
