// Writes the files of a container's volumes, as a kubelet does, for a command that runs in place of
// the container (--as-pod and --pod-program). They go into a temporary directory:
//
// - The files of a Secret, ConfigMap, projected or downward API volume come from the API
//   (`isFromApi`). A mount at /etc/app is written to root/etc/app, and is updated by `sync`.
// - Any other volume is the directory volumes/NAME. It starts empty, or with the files of
//   --fill-volume.
import {
  chmodSync,
  cpSync,
  existsSync,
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
import type { Pod } from '../../../apiserver/kinds/objects.ts';
import { isWindows } from '../../../runtime/process/programs.ts';
import { OptionError } from '../model/errors.ts';
import { readDownward, readRequired, type PodContext } from './container.ts';
import { isFromApi, type Volume } from './pod-spec.ts';
import type { Mount } from './sandbox.ts';

/** One part of a projected volume, such as a Secret or a ServiceAccount token. */
type Projection = NonNullable<NonNullable<Volume['projected']>['sources']>[number];
type VolumeMount = NonNullable<Pod['spec']['containers'][number]['volumeMounts']>[number];

interface File {
  readonly contents: Buffer | string;
  readonly mode: number;
}

/** One file of a `Projection`. Without a mode, it gets the volume's `defaultMode`. */
interface Item {
  readonly path: string;
  readonly contents: Buffer | string;
  readonly mode?: number | undefined;
}

/** The files of a volume, by their relative paths. */
type Files = Map<string, File>;

export interface VolumeContext extends PodContext {
  /** A directory that no other container uses. */
  readonly directory: string;
  /** The directories of `--fill-volume`, by the name of their volume. */
  readonly initialContents: Readonly<Record<string, string>>;
  /** The directories of volumes that are shared with other containers or Pods, by volume name. */
  readonly sharedDirectories?: ReadonlyMap<string, string>;
  /** Replaces each `$(NAME)` with the value of the container's environment variable. */
  readonly expand: (text: string) => string;
  /** Returns a ServiceAccount token, which is the same at each call with that audience. */
  readonly tokenFor: (audience: string | undefined) => Promise<string>;
}

/** As in a bind mount, `source` is the path on this machine, and `target` that in the container. */
interface MountedVolume extends Mount {
  readonly volume: Volume;
  /** The part of the volume that is mounted. It is empty for the whole volume. */
  readonly subPath: string;
}

/** Returns the directory that stands for the container's root. */
export const rootOf = (directory: string): string => join(directory, 'root');

export class Volumes {
  /** A directory comes before the paths inside it. */
  readonly mounts: readonly MountedVolume[];
  readonly #context: VolumeContext;
  /** The files last written to each `source`, as JSON, so that `sync` can skip unchanged ones. */
  readonly #written = new Map<string, string>();
  /** The files that `#writeWithoutLinks` has written, by directory. */
  readonly #plainFiles = new Map<string, Files>();
  /** Numbers the directories `..1`, `..2` and so on that `#writeWithLinks` creates. */
  #version = 0;

  /** @throws OptionError if a `subPathExpr` leads out of its volume. */
  constructor(context: VolumeContext) {
    this.#context = context;
    const { volumeMounts = [] } = context.container;
    this.mounts = volumeMounts
      .map((mount) => this.#resolve(mount))
      .sort((a, b) => a.target.length - b.target.length);
  }

  #resolve({ name, mountPath, readOnly, subPathExpr, ...mount }: VolumeMount): MountedVolume {
    const { pod, directory, sharedDirectories, expand } = this.#context;
    const volume = pod.spec.volumes?.find((it) => it.name === name) ?? { name };
    const target = posix.resolve('/', mountPath);
    const subPath = subPathExpr ? expand(subPathExpr) : (mount.subPath ?? '');
    if (subPath.split('/').includes('..'))
      throw new OptionError('asPod', `the subPathExpr of ${mountPath} must not contain ".."`);
    // A kubelet always mounts these read-only.
    if (isFromApi(volume))
      return { volume, subPath, target, source: join(rootOf(directory), target), isReadOnly: true };
    // All mounts of a writable volume share one directory.
    const source = join(sharedDirectories?.get(name) ?? join(directory, 'volumes', name), subPath);
    return { volume, subPath, target, source, isReadOnly: readOnly === true };
  }

  /** @throws OptionError if a required Secret, ConfigMap or key is missing. */
  async create(): Promise<void> {
    const { directory, initialContents } = this.#context;
    for (const [name, source] of Object.entries(initialContents))
      cpSync(source, join(directory, 'volumes', name), { recursive: true, dereference: true });
    for (const { volume, source } of this.mounts)
      if (!isFromApi(volume) && !existsSync(source)) mkdirSync(source, { recursive: true });
    await this.sync();
  }

  /** Updates the volumes whose files come from the API. It throws as `create` does. */
  async sync(): Promise<void> {
    for (const { volume, subPath, source } of this.mounts) {
      if (!isFromApi(volume)) continue;
      const files = await this.#readVolume(volume);
      const contents = JSON.stringify([...files]);
      if (this.#written.get(source) === contents) continue;
      this.#written.set(source, contents);
      // A `subPath` can name a single file, or a directory of the volume.
      const file = files.get(subPath);
      if (file === undefined) this.#writeDirectory(source, filesBelow(files, subPath));
      else replaceWithFile(source, file);
    }
  }

  async #readVolume({ projected, secret, configMap, downwardAPI }: Volume): Promise<Files> {
    const { defaultMode = 0o644 } = projected ?? secret ?? configMap ?? downwardAPI ?? {};
    // A Secret, ConfigMap or downward API volume is read as a projected volume with one part.
    const projections = projected?.sources ?? [
      { configMap, downwardAPI, secret: secret && { ...secret, name: secret.secretName ?? '' } },
    ];
    const files: Files = new Map();
    for (const projection of projections)
      for (const { path, contents, mode = defaultMode } of await this.#readProjection(projection))
        files.set(path, { contents, mode });
    return files;
  }

  async #readProjection(projection: Projection): Promise<Item[]> {
    const { secret, configMap, downwardAPI, serviceAccountToken: token } = projection;
    const context = this.#context;
    if (token) return [{ path: token.path, contents: await context.tokenFor(token.audience) }];
    if (downwardAPI?.items)
      return downwardAPI.items.map((item) => ({ ...item, contents: readDownward(context, item) }));
    const reference = secret ?? configMap;
    if (reference === undefined) return [];
    const keys = reference.items?.map(({ key }) => key);
    const data = await readRequired(context, secret ? 'Secret' : 'ConfigMap', reference, keys);
    const items = reference.items ?? [...data.keys()].map((key) => ({ key, path: key }));
    return items.flatMap((item) => {
      const contents = data.get(item.key);
      return contents === undefined ? [] : [{ ...item, contents }];
    });
  }

  #writeDirectory(directory: string, files: Files): void {
    mkdirSync(directory, { recursive: true });
    if (isWindows) this.#writeWithoutLinks(directory, files);
    else this.#writeWithLinks(directory, files);
  }

  /**
   * Changes all files at once, as a kubelet's AtomicWriter does, so that a certificate is never
   * read with another's key. For example, `tls.crt` links to `..data/tls.crt`, and `..data` links
   * to the directory of the current version, such as `..2`.
   */
  #writeWithLinks(directory: string, files: Files): void {
    const dataLink = join(directory, '..data');
    const oldVersion = lstatSync(dataLink, { throwIfNoEntry: false })
      ? readlinkSync(dataLink)
      : undefined;
    if (files.size === 0 && oldVersion === undefined) return;

    const newVersion = `..${++this.#version}`;
    mkdirSync(join(directory, newVersion));
    for (const [path, file] of files) writeFile(join(directory, newVersion, path), file);
    replaceWithLink(dataLink, newVersion);

    const newNames = readdirSync(join(directory, newVersion));
    const oldNames = oldVersion === undefined ? [] : readdirSync(join(directory, oldVersion));
    const added = newNames.filter((name) => !oldNames.includes(name));
    const removed = oldNames.filter((name) => !newNames.includes(name));
    for (const name of added) replaceWithLink(join(directory, name), `..data/${name}`);
    for (const name of removed) rmSync(join(directory, name));
    if (oldVersion !== undefined) rmSync(join(directory, oldVersion), { recursive: true });
  }

  /** Windows lets only administrators create links, so there the files change one after another. */
  #writeWithoutLinks(directory: string, files: Files): void {
    for (const path of this.#plainFiles.get(directory)?.keys() ?? [])
      if (!files.has(path)) rmSync(join(directory, path), { force: true });
    // The files are made writable, because the next update could not replace a read-only one.
    for (const [path, file] of files)
      replaceWithFile(join(directory, path), { ...file, mode: 0o600 });
    this.#plainFiles.set(directory, files);
  }
}

function filesBelow(files: Files, subPath: string): Files {
  const prefix = subPath === '' ? '' : `${subPath.replace(/\/$/, '')}/`;
  const entries = [...files].filter(([path]) => path.startsWith(prefix));
  return new Map(entries.map(([path, contents]) => [path.slice(prefix.length), contents]));
}

function writeFile(path: string, { contents, mode }: File): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, contents);
  // The command owns the file here, so the owner needs read access. In a Pod, read access for the
  // group of `fsGroup` can be enough.
  chmodSync(path, mode | 0o400);
}

/** A process that has the old file mounted keeps it, as with `subPath` in a Pod. */
function replaceWithFile(path: string, file: File): void {
  writeFile(`${path}.new`, file);
  renameSync(`${path}.new`, path);
}

function replaceWithLink(path: string, target: string): void {
  symlinkSync(target, `${path}.new`);
  renameSync(`${path}.new`, path);
}
