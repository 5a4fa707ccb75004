// The /version response, which clients use to check version skew. It reports the Kubernetes API
// version, with `frontdesk` as build metadata.

export const kubernetesVersion = { major: '1', minor: '36', patch: '0' } as const;

/** An older release that /version and discovery report. The API still behaves as the current one. */
export interface ReportedRelease {
  /** For example, `31` for 1.31. */
  readonly minor: string;
  readonly serves: (apiVersion: string, kind: string) => boolean;
}

const platforms: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };

export function versionInfo(minor: string = kubernetesVersion.minor): Record<string, string> {
  const { major, patch } = kubernetesVersion;
  return {
    major,
    minor,
    emulationMajor: major,
    emulationMinor: minor,
    minCompatibilityMajor: major,
    minCompatibilityMinor: String(Number(minor) - 1),
    gitVersion: `v${major}.${minor}.${patch}+frontdesk`,
    gitCommit: '',
    gitTreeState: 'clean',
    buildDate: '1970-01-01T00:00:00Z',
    goVersion: `node${process.versions.node}`,
    compiler: `v8-${process.versions.v8}`,
    platform: `${process.platform}/${platforms[process.arch] ?? process.arch}`,
  };
}
