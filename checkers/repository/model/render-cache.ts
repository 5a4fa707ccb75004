// Keeps the output of kustomize and of `helm template` for one run. Most sources are the same in the
// old version, in the new one and in its fresh installation, and starting a program is slow.
import { createHash } from 'node:crypto';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { PreparedChart } from './chart.js';
import type { Rendering } from './rendering.js';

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

/** Each key stands for everything that is read to make the output. */
export class RenderCache {
  readonly directories = new Outputs<Rendering>();
  readonly charts = new Outputs<PreparedChart>();
  readonly builds = new Outputs<KubeObject[]>();
  /** The runs of Helm without a cluster. */
  readonly templates = new Outputs<{ stdout: string; error: string | undefined }>();
  /** The runs of Helm against a cluster. */
  readonly helmOutputs = new Outputs<{ stdout: string; stderr: string; exitCode: number }>();
}
