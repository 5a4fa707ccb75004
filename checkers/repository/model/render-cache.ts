// Keeps the output of kustomize and of `helm template` for one run. Most sources are the same in the
// old version, in the new one and in its fresh installation, and starting a program is slow.
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { PreparedChart } from './chart.js';
import type { Rendering } from './rendering.js';

export function digestOf(...parts: readonly (string | Buffer)[]): string {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(`${part.length}:`).update(part);
  return hash.digest('hex');
}

/** One object in the output of kustomize. */
export interface BuildOutput {
  readonly object: KubeObject;
  readonly document: ParsedDocument;
  /** The object's file, relative to the top kustomization. */
  readonly origin: string | undefined;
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

  delete(key: string): void {
    this.#byKey.delete(key);
  }
}

/** The limit for kustomize's output, in characters. Its objects take a few times as much memory. */
const maxKeptLength = 32 << 20;

/** Its keys are digests of the files' contents, so an editor can keep it while those change. */
export class BuildCache extends Outputs<BuildOutput[]> {
  readonly #recent = new LRUCache<string, true>({
    maxSize: maxKeptLength,
    dispose: (_, key) => {
      this.delete(key);
    },
  });

  override async get(key: string, build: () => Promise<BuildOutput[]>): Promise<BuildOutput[]> {
    try {
      const outputs = await super.get(key, build);
      const size = outputs.reduce((sum, { document }) => sum + document.text.length, key.length);
      this.#recent.set(key, true, { size });
      return outputs;
    } finally {
      // The build has failed, or exceeds the limit by itself.
      if (!this.#recent.has(key)) this.delete(key);
    }
  }
}

/** Each key stands for everything that is read to make the output. */
export class RenderCache {
  readonly directories = new Outputs<Rendering>();
  readonly charts = new Outputs<PreparedChart>();
  readonly builds: BuildCache;
  readonly chartCopies = new Outputs<string>();
  readonly templates = new Outputs<{ stdout: string; error: string | undefined }>();
  readonly helmVersions = new Outputs<{ stdout: string }>();

  constructor(builds = new BuildCache()) {
    this.builds = builds;
  }
}
