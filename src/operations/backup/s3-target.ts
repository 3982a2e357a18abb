/**
 * Decides where S3 requests go, and for which region they are signed. Flags come first, then variables, then the AWS profile.
 *
 * A profile may describe another service than the endpoint does, as when a default profile for AWS exists beside a MinIO that
 * expects us-east-1. Release 0.8 ignored the profile's region if an endpoint was given, and put the bucket into the host name of a
 * profile's endpoint. Where those choices differ from today's, the store has two routes, and keeps the one that the service accepts.
 */
import { CONFIG_PREFIX_SEPARATOR, loadSharedConfigFiles } from '@smithy/core/config'
import { completeUrl, localhost } from '../../base/address.ts'
import { badArguments } from '../../platform/command-line/failure.ts'
import { addressingStyles, type StoreFlags } from './snapshot-store.ts'

export interface Route {
  /** Undefined only for AWS, where the SDK can ask the machine for its region. */
  readonly region: string | undefined
  readonly isPathStyle: boolean
}

export interface S3Target {
  /** Empty for AWS. */
  readonly endpoint: string
  readonly route: Route
  /** To try if the service rejects `route`. */
  readonly alternative?: Route
  /** Whether a redirect may change the region. */
  readonly followsRedirects: boolean
}

export interface Profile {
  readonly region?: string | undefined
  readonly endpoint?: string | undefined
  readonly addressingStyle?: string | undefined
}

/** Request signing needs a region, and most services other than AWS expect this one or accept any. */
const defaultRegion = 'us-east-1'
const awsHost = /\.amazonaws\.com(\.cn)?$/
/** The SDK rejects any other region, such as one in quotes, before it sends a request. */
const signableRegion = /^(?!-)[a-z\d-]{1,63}(?<!-)$/i
const awsRegion = /^[a-z]{2}(-[a-z]+)+-\d+$/

/** Reads the selected profile as the SDK does. A missing file or profile has no settings. */
export async function readProfile(environment: NodeJS.ProcessEnv): Promise<Profile> {
  const { AWS_CONFIG_FILE: configFilepath, AWS_SHARED_CREDENTIALS_FILE: filepath } = environment
  const { configFile, credentialsFile } = await loadSharedConfigFiles({
    ...(configFilepath && { configFilepath }),
    ...(filepath && { filepath }),
    ignoreCache: true,
  })
  const name = environment['AWS_PROFILE'] || 'default'
  const profile = { ...credentialsFile[name], ...configFile[name] }
  const nested = (...names: string[]): string => names.join(CONFIG_PREFIX_SEPARATOR)
  const services = configFile[nested('services', profile['services'] ?? '')]
  const ignoresEndpoint =
    environment['AWS_IGNORE_CONFIGURED_ENDPOINT_URLS'] ?? profile['ignore_configured_endpoint_urls']
  return {
    region: credentialsFile[name]?.['region'] || profile['region'],
    endpoint:
      ignoresEndpoint === 'true' ? undefined : services?.[nested('s3', 'endpoint_url')] || profile['endpoint_url'],
    addressingStyle: profile[nested('s3', 'addressing_style')],
  }
}

/** @throws Failure for an invalid endpoint or addressing style */
export function chooseTarget(flags: StoreFlags, environment: NodeJS.ProcessEnv, profile: Profile): S3Target {
  const given = flags['s3-endpoint'] || environment['AWS_ENDPOINT_URL_S3'] || environment['AWS_ENDPOINT_URL']
  const givenRegion = flags['s3-region'] || environment['AWS_REGION'] || environment['AWS_DEFAULT_REGION']
  const style = chooseAddressingStyle(flags, environment)
  const endpoint = parseEndpoint(given || profile.endpoint || '')
  const region = givenRegion || profile.region || undefined
  // The SDK finds a profile's endpoint by itself, which suffices for one of AWS's own, such as a VPC endpoint.
  if (endpoint === '' || (!given && awsHost.test(new URL(endpoint).hostname)))
    return { endpoint: '', route: { region, isPathStyle: style === 'path' }, followsRedirects: true }

  const route = { region: region ?? defaultRegion, isPathStyle: style !== 'virtual' }
  const target = { endpoint, route, followsRedirects: !given }
  if (!given) {
    if (style !== 'auto') return target
    const virtual = { ...route, isPathStyle: false }
    return profile.addressingStyle === 'virtual' ? { ...target, route: virtual } : { ...target, alternative: virtual }
  }
  if (givenRegion || route.region === defaultRegion) return target
  const withDefault = { ...route, region: defaultRegion }
  if (!signableRegion.test(route.region)) return { ...target, route: withDefault }
  const describesAws = !environment['AWS_PROFILE'] && !profile.endpoint && awsRegion.test(route.region)
  return describesAws ? { ...target, route: withDefault, alternative: route } : { ...target, alternative: withDefault }
}

/** AWS defines no variable for this setting, and a member that restores has no flag for it. */
function chooseAddressingStyle(flags: StoreFlags, environment: NodeJS.ProcessEnv): StoreFlags['s3-addressing-style'] {
  const flag = flags['s3-addressing-style']
  const given = flag === 'auto' ? environment['S3_ADDRESSING_STYLE'] || flag : flag
  const style = addressingStyles.find((each) => each === given)
  if (style === undefined) throw badArguments(`S3_ADDRESSING_STYLE is ${given}: want ${addressingStyles.join(', ')}`)
  return style
}

function parseEndpoint(given: string): string {
  if (given === '') return ''
  // Only `[host]:port` defaults to http. A host without a port is usually a public service, to which a snapshot must
  // not be sent unencrypted by accident.
  const endpoint = /:\d+$/.test(given) ? completeUrl(given, localhost) : given
  const url = URL.canParse(endpoint) ? new URL(endpoint) : undefined
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:') {
    throw badArguments(
      `the S3 endpoint must be a URL such as https://minio.example:9000, got ${endpoint.replace(/.*@/, '')}`,
    )
  }
  if (url.username !== '' || url.password !== '') {
    throw badArguments(
      'the S3 endpoint must not contain credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY instead',
    )
  }
  return endpoint
}
