// What of the API may be switched on and off, with kube-apiserver's flags and names. So far that is one kind,
// StorageVersionMigration, and who may act as others for single actions. Beside them, what is so anyway may be said; what would
// change something, and does not here, is refused: whoever gives it expects something.
import { featureGates, isGateOn, lastWordOn } from './feature-gates.js';
import { UsageError, type FlagTable } from './parser/parse.js';
import { boolean, list } from './parser/value-parsers.js';

const migrationVersion = 'storagemigration.k8s.io/v1beta1';
const migrationGate = 'StorageVersionMigrator';

/** All that are stable in 1.36, and served. A test compares them with the schemas. */
export const stableVersions: ReadonlySet<string> = new Set(
  `v1 admissionregistration.k8s.io/v1 apiextensions.k8s.io/v1 apiregistration.k8s.io/v1 apps/v1
  authentication.k8s.io/v1 authorization.k8s.io/v1 autoscaling/v1 autoscaling/v2 batch/v1 certificates.k8s.io/v1
  coordination.k8s.io/v1 discovery.k8s.io/v1 events.k8s.io/v1 flowcontrol.apiserver.k8s.io/v1 networking.k8s.io/v1
  node.k8s.io/v1 policy/v1 rbac.authorization.k8s.io/v1 resource.k8s.io/v1 scheduling.k8s.io/v1
  storage.k8s.io/v1`.split(/\s+/),
);

/** Whole levels. `api/all` is neither: some of it is served, and some is not. */
const levelsServed = ['api/ga', 'api/legacy'];
const levelsOff = ['api/beta', 'api/alpha'];

/** `VERSION=BOOL`, comma separated; VERSION alone means true. It may name a single resource: `apps/v1/deployments`. */
function versions(text: string): readonly string[] {
  const items = list(text);
  for (const item of items) {
    const [name = '', value = 'true'] = item.split('=');
    checkVersion(name, boolean(value));
  }
  return items;
}

function checkVersion(name: string, isWanted: boolean): void {
  if (name === migrationVersion) return;
  const version = /^(.*\/)?v\d+[a-z0-9]*(?=\/|$)/.exec(name)?.[0] ?? name;
  const isServed = stableVersions.has(version) || levelsServed.includes(name);
  const isOff = /\/v\d+(alpha|beta)\d+$/.test(version) || levelsOff.includes(name);
  if (isWanted && !isServed)
    throw new Error(
      `${name} is not served; of the versions that are off by default only ${migrationVersion} can be`,
    );
  if (!isWanted && !isOff) throw new Error(`${name} cannot be switched off`);
}

export const apiSwitches = {
  'runtime-config': {
    value: 'LIST',
    fallback: undefined,
    isRepeated: true,
    help: `API versions to serve that are off by default: ${migrationVersion}=true is the only one, and needs its feature gate`,
    parse: versions,
  },
  'feature-gates': {
    value: 'LIST',
    fallback: undefined,
    isRepeated: true,
    help: `features to switch: ${migrationGate}=true and ConstrainedImpersonation=false; others may be given as they are, and those of other components`,
    parse: featureGates,
  },
} as const satisfies FlagTable;

/** Upstream starts without the kind when its gate is off, and says so in its log. */
export function servesStorageMigration(
  runtimeConfig: readonly string[] | undefined,
  gates: readonly string[] | undefined,
): boolean {
  if (lastWordOn(migrationVersion, runtimeConfig) !== true) return false;
  if (isGateOn(migrationGate, gates)) return true;
  throw new UsageError(
    `--runtime-config: ${migrationVersion} needs --feature-gates=${migrationGate}=true`,
  );
}
