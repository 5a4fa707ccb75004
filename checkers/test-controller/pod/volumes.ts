// Writes the volumes of a container to a directory of the run, each at its mount path below it.
import {
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join, posix } from 'node:path';
import type { Pod } from '../../../apiserver/kinds/objects.js';
import { readDownward, readRequired, type PodContext } from './container.js';

type Volume = NonNullable<Pod['spec']['volumes']>[number];
type Projection = NonNullable<NonNullable<Volume['projected']>['sources']>[number];
type Files = Map<string, Buffer | string>;

export interface VolumeContext extends PodContext {
  readonly root: string;
  /** Returns a ServiceAccount token, which is the same at each call with that audience. */
  readonly tokenFor: (audience: string | undefined) => Promise<string>;
}

export class Volumes {
  readonly #context: VolumeContext;
  /** The contents that each mount path has, to skip a write that would change nothing. */
  readonly #written = new Map<string, string>();
  #version = 0;

  constructor(context: VolumeContext) {
    this.#context = context;
  }

  /** Absolute and normalized, with a directory before the paths inside it. */
  get mountPaths(): string[] {
    const { volumeMounts = [] } = this.#context.container;
    return volumeMounts.map(({ mountPath }) => posix.resolve('/', mountPath)).sort();
  }

  /** @throws UsageError if a required Secret, ConfigMap or key is missing. */
  async sync(): Promise<void> {
    const { pod, container, root } = this.#context;
    for (const { name, mountPath, subPath = '' } of container.volumeMounts ?? []) {
      const volume = pod.spec.volumes?.find((it) => it.name === name);
      const files = await this.#readVolume(volume ?? { name });
      const target = join(root, posix.resolve('/', mountPath));
      const contents = JSON.stringify([...files]);
      if (this.#written.get(target) === contents) continue;
      this.#written.set(target, contents);
      const file = files.get(subPath);
      if (file !== undefined) replace(target, { contents: file });
      else this.#writeDirectory(target, filesBelow(files, subPath));
    }
  }

  async #readVolume({ projected, secret, ...volume }: Volume): Promise<Files> {
    const source = { ...volume, secret: secret && { ...secret, name: secret.secretName ?? '' } };
    const parts = (projected?.sources ?? [source]).map((it) => this.#readSource(it));
    return new Map((await Promise.all(parts)).flatMap((files) => [...files]));
  }

  async #readSource(source: Projection): Promise<Files> {
    const { secret, configMap, downwardAPI, serviceAccountToken: token } = source;
    const context = this.#context;
    if (token) return new Map([[token.path, await context.tokenFor(token.audience)]]);
    if (downwardAPI)
      return new Map(downwardAPI.items?.map((item) => [item.path, readDownward(context, item)]));
    const reference = secret ?? configMap;
    if (reference === undefined) return new Map();
    const keys = reference.items?.map(({ key }) => key);
    const data = await readRequired(context, secret ? 'Secret' : 'ConfigMap', reference, keys);
    if (reference.items === undefined) return new Map(data);
    return new Map(
      reference.items.flatMap(({ key, path }) => {
        const value = data.get(key);
        return value === undefined ? [] : [[path, value]];
      }),
    );
  }

  /**
   * All files change at once, as under a kubelet's AtomicWriter: each is a link into `..data`, which
   * is a link to the current version. A certificate is therefore never read with another's key.
   */
  #writeDirectory(target: string, files: Files): void {
    mkdirSync(target, { recursive: true });
    const link = join(target, '..data');
    const previous = lstatSync(link, { throwIfNoEntry: false }) && readlinkSync(link);
    if (files.size === 0 && previous === undefined) return;
    const version = `..${++this.#version}`;
    mkdirSync(join(target, version));
    for (const [path, contents] of files) {
      mkdirSync(dirname(join(target, version, path)), { recursive: true });
      writeFileSync(join(target, version, path), contents);
    }
    replace(link, { linkTo: version });
    const names = readdirSync(join(target, version));
    const oldNames = previous === undefined ? [] : readdirSync(join(target, previous));
    for (const name of names.filter((it) => !oldNames.includes(it)))
      replace(join(target, name), { linkTo: `..data/${name}` });
    const removed = [...oldNames.filter((it) => !names.includes(it)), previous ?? []].flat();
    for (const name of removed) rmSync(join(target, name), { recursive: true });
  }
}

function filesBelow(files: Files, subPath: string): Files {
  const prefix = subPath === '' ? '' : `${subPath.replace(/\/$/, '')}/`;
  const entries = [...files].filter(([path]) => path.startsWith(prefix));
  return new Map(entries.map(([path, contents]) => [path.slice(prefix.length), contents]));
}

/** A process that has the old file mounted keeps it, as with `subPath` in a Pod. */
function replace(path: string, entry: { contents: Buffer | string } | { linkTo: string }): void {
  mkdirSync(dirname(path), { recursive: true });
  if ('linkTo' in entry) symlinkSync(entry.linkTo, `${path}.new`);
  else writeFileSync(`${path}.new`, entry.contents);
  renameSync(`${path}.new`, path);
}
