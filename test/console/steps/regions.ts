import { TestCluster } from '../../support/cluster.ts'
import { enableCRaft, splitIntoRegions } from '../../support/regions.ts'
import type { Steps } from './step.ts'

export const regionSteps: Steps = {
  async 'regions are shown with their region leaders, and a stopped region as unreachable'({ tab }) {
    await using cluster = await TestCluster.create()
    enableCRaft(splitIntoRegions(cluster))
    await cluster.startAll()
    await tab.page.goto('about:blank')
    tab.endpoint = cluster.member(0).endpoint
    await tab.go('cluster')
    const regions = tab.page.getByRole('region', { name: 'Regions' })
    const south = regions.locator('.card', { hasText: 'south' })
    await tab.sees('leader', regions)
    await tab.sees('m3', south)
    await tab.sees('west speaker', tab.row('m2'))
    await cluster.member(2).stop()
    await tab.sees('unreachable', south)
    await tab.sees('0 of 1', south)
    await tab.inspect('regions')
    await tab.page.getByRole('link', { name: 'm2' }).first().click()
    await tab.sees(/keeping up with the leader|is the leader\./)
    await tab.sees('Lost the connection to m3')
  },
}
