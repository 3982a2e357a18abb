/**
 * A file's short form has one real path for each feature. Its full form adds repeated variants and more seeds, and runs with
 * `npm test -- --full`. The nightly stage `variants` runs the full form of every test file that imports this module.
 */
export const isFullForm = process.env['TEST_FULL_FORM'] === '1'

/** The `skip` option of a variant. */
export const fullFormOnly: string | false = !isFullForm && 'only in the full form: npm test -- --full'
