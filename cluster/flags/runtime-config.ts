// Defines --runtime-config and --feature-gates. Only StorageVersionMigration and constrained
// impersonation can be toggled. Settings that match the current behavior are accepted, and settings
// that would have to change it are rejected.
import { featureGates, isGateEnabled, lastBooleanSetting } from './feature-gates.js';
import { UsageError, type FlagTable } from '../../runtime/flag-parser.js';
import { boolean, list } from './parser/value-parsers.js';
import { listFlag } from './parser/flag-builders.js';

const migrationVersion = 'storagemigration.k8s.io/v1beta1';
const migrationGate = 'StorageVersionMigrator';

/** The stable API versions of 1.36, which are all served. A test compares them with the schemas. */
export const stableVersions: ReadonlySet<string> = new Set(
  `v1 admissionregistration.k8s.io/v1 apiextensions.k8s.io/v1 apiregistration.k8s.io/v1 apps/v1
  authentication.k8s.io/v1 authorization.k8s.io/v1 autoscaling/v1 autoscaling/v2 batch/v1 certificates.k8s.io/v1
  coordination.k8s.io/v1 discovery.k8s.io/v1 events.k8s.io/v1 flowcontrol.apiserver.k8s.io/v1 networking.k8s.io/v1
  node.k8s.io/v1 policy/v1 rbac.authorization.k8s.io/v1 resource.k8s.io/v1 scheduling.k8s.io/v1
  storage.k8s.io/v1`.split(/\s+/),
);

/** Keys for whole stability levels. `api/all` is in neither list, because it is partly served. */
const servedLevels = ['api/ga', 'api/legacy'];
const disabledLevels = ['api/beta', 'api/alpha'];

/**
 * Parses comma-separated `VERSION=BOOL` pairs, where a bare `VERSION` means true. A key may name a
 * single resource, such as `apps/v1/deployments`.
 */
function parseRuntimeConfig(text: string): readonly string[] {
  const items = list(text);
  for (const item of items) {
    const [name = '', value = 'true'] = item.split('=');
    checkVersion(name, boolean(value));
  }
  return items;
}

function checkVersion(name: string, isEnabled: boolean): void {
  if (name === migrationVersion) return;
  // Drops the resource from a key such as `apps/v1/deployments`.
  const version = /^(.*\/)?v\d+[a-z0-9]*(?=\/|$)/.exec(name)?.[0] ?? name;
  const isServed = stableVersions.has(version) || servedLevels.includes(name);
  const isDisabled = /\/v\d+(alpha|beta)\d+$/.test(version) || disabledLevels.includes(name);
  if (isEnabled && !isServed)
    throw new Error(
      `${name} is not served; of the versions that are disabled by default, only ${migrationVersion} can be enabled`,
    );
  if (!isEnabled && !isDisabled) throw new Error(`${name} cannot be disabled`);
}

export const runtimeConfigFlags = {
  'runtime-config': listFlag(
    parseRuntimeConfig,
    `API versions to enable that are disabled by default. Only ${migrationVersion}=true is supported, and it requires the ${migrationGate} feature gate.`,
  ),
  'feature-gates': listFlag(
    featureGates,
    `Feature gates as NAME=BOOL pairs. ${migrationGate}=true and ConstrainedImpersonation=false take effect. Other gates are accepted if they have their default value or do not affect the API.`,
  ),
} as const satisfies FlagTable;

/**
 * If the gate is off, kube-apiserver logs that and starts without the kind. Here it is an error.
 */
export function servesStorageMigration(
  runtimeConfig: readonly string[] | undefined,
  gates: readonly string[] | undefined,
): boolean {
  if (lastBooleanSetting(migrationVersion, runtimeConfig) !== true) return false;
  if (isGateEnabled(migrationGate, gates)) return true;
  throw new UsageError(
    `--runtime-config: ${migrationVersion} needs --feature-gates=${migrationGate}=true`,
  );
}
