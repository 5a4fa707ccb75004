// Keeps the output of kustomize and of `helm template` for one run. Most sources are the same in the
// old version, in the new one and in its fresh installation, and starting a program is slow.
import { createHash } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { PreparedChart } from './chart.ts';
import type { HelmResult, Rendering } from './rendering.ts';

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

/** The limit for one program's output, in characters. Its objects take a few times as much memory. */
const maxKeptLength = 32 << 20;

class RecentOutputs<T> extends Outputs<T> {
  readonly #lengthOf: (output: T) => number;
  readonly #recent = new LRUCache<string, true>({
    maxSize: maxKeptLength,
    dispose: (_, key) => {
      this.delete(key);
    },
  });

  constructor(lengthOf: (output: T) => number) {
    super();
    this.#lengthOf = lengthOf;
  }

  override async get(key: string, make: () => Promise<T>, isSuccess?: (output: T) => boolean) {
    try {
      const output = await super.get(key, make, isSuccess);
      this.#recent.set(key, true, { size: key.length + this.#lengthOf(output) });
      return output;
    } finally {
      // The build has failed, or exceeds the limit by itself.
      if (!this.#recent.has(key)) this.delete(key);
    }
  }
}

/** Its keys are digests of the files' contents, so an editor can keep it while those change. */
export class BuildCache {
  readonly builds = new RecentOutputs<BuildOutput[]>((outputs) =>
    outputs.reduce((sum, { document }) => sum + document.text.length, 0),
  );
  readonly templates = new RecentOutputs<HelmResult>(({ stdout }) => stdout.length);
}

/** Each key stands for everything that is read to make the output. */
export class RenderCache {
  readonly directories = new Outputs<Rendering>();
  readonly charts = new Outputs<PreparedChart>();
  readonly builds: Outputs<BuildOutput[]>;
  readonly templates: Outputs<HelmResult>;
  /** The start of the run, if the outputs outlast it. */
  readonly keptSinceMs: number | undefined;
  readonly helmVersions = new Outputs<{ stdout: string }>();

  constructor(kept?: BuildCache) {
    this.builds = (kept ?? new BuildCache()).builds;
    // `try` must get the same random values again, so it may lose no output of Helm.
    this.templates = kept?.templates ?? new Outputs();
    // oxlint-disable-next-line frontdesk/deterministic -- It is compared with the times of files.
    this.keptSinceMs = kept && Date.now();
  }
}
