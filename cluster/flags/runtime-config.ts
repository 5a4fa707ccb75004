// Defines --kubernetes-version, --runtime-config and --feature-gates, which choose what is served.
import {
  defaultRelease,
  newestMinor,
  oldestMinor,
  parseRelease,
  type Release,
} from '../../apiserver/releases/release.ts';
import { featureGates, lastBooleanSetting } from './feature-gates.ts';
import { withUsageError, type Flag, type FlagTable } from '../../runtime/options/flag-parser.ts';
import { boolean, list } from './parser/value-parsers.ts';
import { listFlag } from './parser/flag-builders.ts';

const migrationVersion = 'storagemigration.k8s.io/v1beta1';
const migrationGate = 'StorageVersionMigrator';

/** The stable API versions of all releases. A test compares them with the schemas. */
export const stableVersions: ReadonlySet<string> = new Set(
  `v1 admissionregistration.k8s.io/v1 apiextensions.k8s.io/v1 apiregistration.k8s.io/v1 apps/v1
  authentication.k8s.io/v1 authorization.k8s.io/v1 autoscaling/v1 autoscaling/v2 batch/v1 certificates.k8s.io/v1
  coordination.k8s.io/v1 discovery.k8s.io/v1 events.k8s.io/v1 flowcontrol.apiserver.k8s.io/v1 networking.k8s.io/v1
  node.k8s.io/v1 policy/v1 rbac.authorization.k8s.io/v1 resource.k8s.io/v1 scheduling.k8s.io/v1
  storage.k8s.io/v1 storagemigration.k8s.io/v1`.split(/\s+/),
);

/** Keys for whole stability levels. `api/legacy` and `api/v1` are other names of the core `v1`. */
const stableKeys = ['api/ga', 'api/legacy', 'api/v1'];
const unstableLevels = ['api/all', 'api/beta', 'api/alpha'];

/**
 * Parses comma-separated `VERSION=BOOL` pairs, where a bare `VERSION` means true. A key may name a
 * single resource, such as `apps/v1/deployments`.
 */
function parseRuntimeConfig(text: string): readonly string[] {
  const items = list(text);
  for (const item of items) {
    const [name = '', value = 'true'] = item.split('=');
    // The result is read later. This call only rejects a value that is not a boolean.
    boolean(value);
    checkVersion(name);
  }
  return items;
}

/** Drops the resource from a key such as `apps/v1/deployments`. */
export const versionOfKey = (key: string): string =>
  /^(.*\/)?v\d+[a-z0-9]*(?=\/|$)/.exec(key)?.[0] ?? key;

function checkVersion(name: string): void {
  const version = versionOfKey(name);
  if (stableVersions.has(version)) return;
  if (stableKeys.includes(name) || unstableLevels.includes(name)) return;
  if (!isUnstableKey(name)) throw new Error(`${name} is not an API version`);
}

/** Whether the key names an alpha or beta version, or one of its resources. */
export const isUnstableKey = (key: string): boolean =>
  /\/v\d+(alpha|beta)\d+$/.test(versionOfKey(key));

export const kubernetesVersionFlag = {
  value: 'RELEASE',
  default: defaultRelease.name,
  help: `Kubernetes release whose API is served, from 1.${oldestMinor} to 1.${newestMinor}.`,
  parse: parseRelease,
  // GitHub Actions sets the variable to an empty string in a job whose matrix lacks the key.
  ignoresEmptyVariable: true,
} as const satisfies Flag<string>;

export const releaseVariable = 'FRONTDESK_KUBERNETES_VERSION';

/**
 * Returns the release with which a CI matrix runs the tests that name none.
 * @throws UsageError if the release is not supported.
 */
export function releaseFromEnvironment(env: NodeJS.ProcessEnv): string | undefined {
  const text = env[releaseVariable];
  if (text === undefined || text === '') return undefined;
  const source = `invalid value ${JSON.stringify(text)} for ${releaseVariable}`;
  return withUsageError(source, () => parseRelease(text));
}

export const runtimeConfigFlags = {
  'kubernetes-version': kubernetesVersionFlag,
  'runtime-config': listFlag(
    parseRuntimeConfig,
    `API versions or resources to switch off, such as batch/v1=false or batch/v1/cronjobs=false. Of the alpha and beta versions, only ${migrationVersion} can be enabled, together with the ${migrationGate} feature gate. The others cause a warning.`,
  ),
  'feature-gates': listFlag(
    featureGates,
    'Feature gates as NAME=BOOL pairs, such as WatchList=false. A value that frontdesk cannot apply is an error. Except in try and validate, one that is safe to ignore causes only a warning.',
  ),
} as const satisfies FlagTable;

/** Returns the setting of the first key that has one. Keys go from the most to the least specific. */
const firstSetting = (keys: readonly string[], items: readonly string[]): boolean | undefined =>
  keys.map((key) => lastBooleanSetting(key, items)).find((setting) => setting !== undefined);

/** Whether the items of --runtime-config leave a resource of a stable version switched on. */
export function isResourceEnabled(
  items: readonly string[],
  apiVersion: string,
  plural: string,
): boolean {
  if (items.length === 0 || !stableVersions.has(apiVersion)) return true;
  const aliases = apiVersion === 'v1' ? ['api/v1', 'api/legacy'] : [];
  const keys = [`${apiVersion}/${plural}`, apiVersion, ...aliases, 'api/ga', 'api/all'];
  return firstSetting(keys, items) ?? true;
}

/** Whether the items ask for all versions of a level, `alpha` or `beta`. */
export const enablesLevel = (items: readonly string[], level: string): boolean =>
  firstSetting([`api/${level}`, 'api/all'], items) === true;

/** Returns the alpha and beta versions that the items enable by name, and that are never served. */
export const listEnabledUnstableVersions = (items: readonly string[]): string[] =>
  items
    .map((item) => item.replace(/=.*/, ''))
    .filter((key) => isUnstableKey(key) && lastBooleanSetting(key, items) === true)
    .map(versionOfKey)
    .filter((version) => version !== migrationVersion);

/** As in kube-apiserver, the version is not served while its gate is off. */
export function servesStorageMigration(items: readonly string[], release: Release): boolean {
  if (!release.knows({ since: 35 }) || !release.isEnabled(migrationGate)) return false;
  const keys = [`${migrationVersion}/storageversionmigrations`, migrationVersion];
  return firstSetting(keys, items) ?? enablesLevel(items, 'beta');
}
