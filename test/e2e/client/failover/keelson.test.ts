import { TestServer } from '../../../../src/testing/index.ts'
import { fullFormOnly } from '../../../support/full-form.ts'
import { defineFailoverTable } from './table.ts'

defineFailoverTable('Keelson', (flags) => TestServer.start({ members: 3, flags }), { skipVariants: fullFormOnly })
