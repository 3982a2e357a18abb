import { Resources } from '../../../resources/resources.ts'
import { AccessChanges } from './access-changes.ts'
import { RecentAuthors } from './recent-authors.ts'

/** Adds what a member tells its services, and what must also outlive the replacement of the member by a snapshot. */
export class MemberResources extends Resources {
  readonly authors = new RecentAuthors()
  readonly accessChanges = new AccessChanges()
}
