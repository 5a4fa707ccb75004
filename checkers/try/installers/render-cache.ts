// Keeps the output of kustomize and of `helm template` for one run. Most sources are the same in the
// old version, in the new one and in its fresh installation, and starting a program is slow.
import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.js';
import type { CompleteChart } from '../downloads/dependencies.js';
import type { AskedApis } from '../input/asked-apis.js';
import type { StepError } from './step.js';

export function digestOf(...parts: readonly (string | Buffer)[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(`${part.length}:`).update(part);
  return hash.digest('hex');
}

class Outputs<T> {
  readonly #byKey = new Map<string, Promise<T>>();

  /**
   * Resolves to the earlier output for the key, even if that is still being made. A failure is not
   * shared, because its message names the first caller's files.
   */
  async get(key: string, make: () => Promise<T>, isSuccess: (output: T) => boolean = () => true) {
    const pending = this.#byKey.get(key);
    const earlier = pending && (await pending.catch(() => undefined));
    if (earlier !== undefined && isSuccess(earlier)) return earlier;
    const output = make();
    this.#byKey.set(key, output);
    return output;
  }
}

/** The resources of a kustomization that were left out. */
interface RemoteBases {
  readonly urls: readonly string[];
  /** Changes with any file of the build. */
  readonly inputsDigest: string;
  /** Changes with the patches and images that may be meant for the remote objects. */
  readonly editsDigest: string;
}

/** The result of turning a source, such as a kustomization or a chart, into manifests. */
export interface Rendering {
  readonly manifests: readonly SourceManifest[];
  readonly errors: readonly StepError[];
  readonly remoteBases?: RemoteBases | undefined;
}

/** The part of a release that does not depend on its name and values. */
export interface PreparedChart {
  /** The directory or archive to give to Helm. */
  readonly path: string;
  /** The name in Chart.yaml. */
  readonly name: string;
  readonly digest: string;
  readonly complete: CompleteChart;
  readonly askedApis: AskedApis;
  readonly mayDefineGroup: (group: string) => boolean;
}

/** Each key stands for everything that is read to make the output. */
export class RenderCache {
  readonly directories = new Outputs<Rendering>();
  readonly charts = new Outputs<PreparedChart>();
  readonly builds = new Outputs<KubeObject[]>();
  readonly helmOutputs = new Outputs<{ stdout: string; stderr: string; exitCode: number }>();
}
