// Chooses between kubectl and kustomize. An old kubectl rejects kustomizations that are valid today.
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { runRenderer } from '../programs/run-renderer.ts';

export interface Program {
  /** Neither program runs plugins or Helm unless a flag enables them. */
  readonly build: readonly [string, string];
  readonly versionCommand: readonly string[];
  /** Captures the version of kustomize in that command's output. */
  readonly versionPattern: RegExp;
}

const kubectl: Program = {
  build: ['kubectl', 'kustomize'],
  versionCommand: ['kubectl', 'version', '--client', '--output=json'],
  // "kustomizeVersion": "v5.0.4-0.20230601165947-6ce0bf390ce3"
  versionPattern: /"kustomizeVersion": *"v?(\d+\.\d+\.\d+)/,
};

const kustomize: Program = {
  build: ['kustomize', 'build'],
  versionCommand: ['kustomize', 'version'],
  // `v5.8.1`, or before version 5 `{Version:kustomize/v4.5.7 GitCommit:…}`
  versionPattern: /(\d+\.\d+\.\d+)/,
};

/** By the program's name and PATH. */
const versions = new Map<string, Promise<string | undefined>>();

/** Returns the program's version of kustomize, or undefined if it is missing or does not tell. */
export function readVersion(
  { versionCommand, versionPattern }: Program,
  env: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  const key = `${versionCommand[0] ?? ''} ${process.env['PATH'] ?? ''}`;
  return getOrCompute(versions, key, () =>
    runRenderer(versionCommand, { env, signal: undefined, timeoutMs: 10_000 }).then((end) =>
      end.type === 'exited' ? versionPattern.exec(end.stdout)?.[1] : undefined,
    ),
  );
}

/** Returns the programs to try. kubectl comes first, unless kustomize is known to be newer. */
export async function listPrograms(env: NodeJS.ProcessEnv): Promise<Program[]> {
  const standalone = await readVersion(kustomize, env);
  // Most users have only kubectl, and need not wait for its version.
  if (standalone === undefined) return [kubectl, kustomize];
  const builtIn = (await readVersion(kubectl, env)) ?? standalone;
  const isNewer = standalone.localeCompare(builtIn, 'en', { numeric: true }) > 0;
  return isNewer ? [kustomize, kubectl] : [kubectl, kustomize];
}
