// Renders a directory that a Flux or Argo CD object points to. Such an object can add kustomize
// settings of its own, such as `namePrefix` or `patches`. These are its `Overlay`, and they are
// applied through the "wrapper": a temporary kustomization that has the directory's content as its
// resources.
//
// Only files of the repository are rendered. `repository.confine(path)` returns the real path, and
// throws `NotRendered` if it leads outside. The report then lists the directory as not checked.
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { copyFile, mkdtemp, realpath, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { getStrings, isEmpty } from '../../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../../apiserver/apimachinery/kube-object.js';
import { readDocuments } from '../../../../apiserver/apimachinery/manifest-reader.js';
import { localInputs } from '../../../../cluster/client/local-manifests.js';
import { readManifestSet } from '../../../../cluster/client/manifests.js';
import { UsageError } from '../../../../runtime/flag-parser.js';
import { findProgram } from '../../../../runtime/programs.js';
import { fallBackOnError } from '../../../command.js';
import { findKustomizationFile, findUnsafeFlags } from '../../../kustomize.js';
import { readYamlOrEmpty } from '../../input/chart-dependencies.js';
import { baseFields } from '../../input/project-inputs.js';
import { isInside, portablePath } from '../../input/repository-root.js';
import { toSource } from '../../trial/origins.js';
import { renderWithPositions } from '../kustomization.js';
import type { StepError } from '../step.js';
import type { GitOpsContext, Rendering } from './delivery.js';
import { NotRendered } from './not-rendered.js';
import { withoutCredentials, type SourceResolver } from './source-resolver.js';

/** Rendering needs no cluster, so this omits the `trial`, which holds it. */
export type RenderContext = Omit<GitOpsContext, 'trial'> & {
  readonly signal: AbortSignal | undefined;
};

/**
 * Lists the files below a directory, apart from hidden ones. A directory for which `isLeaf` is true
 * is listed itself, in place of its files.
 */
export function listEntries(path: string, isLeaf: (directory: string) => boolean): string[] {
  if (!statSync(path).isDirectory() || isLeaf(path)) return [path];
  return readdirSync(path, { withFileTypes: true })
    .filter(({ name }) => !name.startsWith('.'))
    .flatMap((entry) => {
      const child = join(path, entry.name);
      return entry.isDirectory() ? listEntries(child, isLeaf) : child;
    })
    .sort();
}

/** Whether a file has manifests. An invalid file counts, so that its error is reported. */
const hasManifests = (file: string): boolean =>
  fallBackOnError(true, () =>
    readDocuments(readFileSync(file)).some(({ value }) => isJsonObject(value) && 'kind' in value),
  );

/** Reads those of the files that have manifests. */
export async function readFiles(
  files: readonly string[],
  repository: SourceResolver,
): Promise<Rendering> {
  const wanted = files.map((file) => repository.confine(file)).filter(hasManifests);
  // The reader's warnings are dropped, because they are about encodings that the GitOps tools accept.
  const inputs = { ...localInputs, onWarning: () => undefined };
  const sets = [];
  for (const file of wanted)
    sets.push(await readManifestSet({ filename: portablePath('.', file) }, inputs));
  const errors = sets
    .flatMap((set) => set.errors)
    .map(({ message, file = '', line }): StepError => ({
      type: 'unspecific',
      message,
      source: toSource({ file, line }),
    }));
  return { manifests: sets.flatMap((set) => set.manifests), errors };
}

export interface Overlay {
  /** The directory that the GitOps object names. */
  readonly path: string;
  /** Kustomizations, and files with manifests. */
  readonly entries: readonly string[];
  /** Fields of a kustomization. `components` are relative to `path`. */
  readonly fields: JsonObject;
  /** Is called with each file of the repository that kustomize will read. It may throw. */
  readonly onNeededFile?: (file: string) => void;
}

const isKustomization = (path: string): boolean => findKustomizationFile(path) !== undefined;

/** Renders the entries through a wrapper, unless they are plain files with no settings to apply. */
export async function renderOverlay(overlay: Overlay, context: RenderContext): Promise<Rendering> {
  const { repository } = context;
  const bases = overlay.entries.filter(isKustomization);
  const plainFiles = overlay.entries.filter((it) => !bases.includes(it));
  const plain = await readFiles(plainFiles, repository);
  const fields = Object.entries(overlay.fields).filter(([, value]) => !isEmpty(value));
  const needsKustomize = bases.length > 0 || fields.length > 0;
  if (plain.errors.length > 0 || !needsKustomize) return plain;
  if ((findProgram('kubectl') ?? findProgram('kustomize')) === undefined)
    throw new NotRendered('neither kubectl nor kustomize is on PATH');

  const wrapper = await realpath(await mkdtemp(join(context.directory, 'overlay-')));
  const originalByCopy = await copyIntoWrapper(plain, wrapper);
  const components = getStrings(overlay.fields, 'components').map((it) =>
    repository.confine(join(overlay.path, it)),
  );
  // An example is `{ namePrefix: 'dev-', resources: ['../../repo/apps/web', '0.yaml'] }`, in which
  // `0.yaml` is the copy of a plain file.
  const kustomization = {
    ...Object.fromEntries(fields),
    resources: [...bases, ...originalByCopy.keys()].map((it) => portablePath(wrapper, it)),
    components: components.map((it) => portablePath(wrapper, it)),
  };
  const file = join(wrapper, 'kustomization.yaml');
  await writeFile(file, JSON.stringify(kustomization));
  const neededFiles = listNeededFiles(file, repository).filter((it) => !isInside(wrapper, it));
  for (const neededFile of neededFiles) overlay.onNeededFile?.(neededFile);
  return renderWrapper(wrapper, overlay.path, originalByCopy, context);
}

/**
 * Copies the files of plain manifests, because kustomize reads no file outside the wrapper. Resolves
 * to the original path of each copy.
 */
async function copyIntoWrapper(plain: Rendering, wrapper: string): Promise<Map<string, string>> {
  const files = new Set(plain.manifests.flatMap(({ position }) => position?.file ?? []));
  const originalByCopy = new Map(
    [...files].map((file, index) => [join(wrapper, `${index}.yaml`), file]),
  );
  for (const [copy, file] of originalByCopy) await copyFile(file, copy);
  return originalByCopy;
}

/** Runs kustomize. The result names the original directory (`path`) and files, not the wrapper. */
async function renderWrapper(
  wrapper: string,
  path: string,
  originalByCopy: ReadonlyMap<string, string>,
  { directory, signal }: RenderContext,
): Promise<Rendering> {
  const name = portablePath('.', path) || '.';
  try {
    const manifests = (await renderWithPositions(wrapper, directory, signal)).map(
      ({ object, position }) => ({
        object,
        source: `${name} (${object.kind} ${object.metadata.name ?? ''})`,
        position: position && {
          ...position,
          file: originalByCopy.get(position.file) ?? position.file,
        },
      }),
    );
    return { manifests, errors: [] };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const flags = findUnsafeFlags(error.message);
    if (flags !== undefined) throw new NotRendered(`kustomize would need ${flags}`);
    const message = error.message.replaceAll(wrapper, name);
    const source = toSource({ file: findKustomizationFile(path) ?? '' });
    return { manifests: [], errors: [{ type: 'unspecific', message, source }] };
  }
}

/** The fields of a kustomization, at any depth, that name a file by its path or its URL. */
const fileFields = [
  'path',
  'files',
  'envs',
  'env',
  'crds',
  'configurations',
  'patchesStrategicMerge',
];
/** https://github.com/kubernetes-sigs/kustomize/blob/master/examples/remoteBuild.md */
const remoteBase = /^(git::|[\w+.-]+:\/\/|[\w.-]+@|github\.com[/:])/i;

/**
 * Collects the strings of all `fileFields`. For example, `{ patches: [{ path: 'a.yaml' }] }` gives
 * `a.yaml`. `field` is the key under which `value` stands.
 */
function listFileReferences(value: Json | undefined, field = ''): string[] {
  // A generator's file may be given as KEY=PATH.
  if (typeof value === 'string')
    return fileFields.includes(field) ? [value.replace(/^[\w.-]+=/, '')] : [];
  if (Array.isArray(value)) return value.flatMap((item) => listFileReferences(item, field));
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([key, member]) => listFileReferences(member, key));
}

const isFile = (path: string): boolean => fallBackOnError(false, () => statSync(path).isFile());

/**
 * Returns a kustomization file and the existing files that it names. It does the same for its bases:
 * the entries of `resources`, `components` and similar fields.
 * @throws NotRendered if one of them needs anything from outside the repository.
 */
function listNeededFiles(
  file: string,
  repository: SourceResolver,
  visited = new Set<string>(),
): string[] {
  if (visited.has(file)) return [];
  visited.add(file);
  const content = readYamlOrEmpty(file);
  const bases = baseFields.flatMap((field) => getStrings(content, field));
  const references = listFileReferences(content);
  // The paths of files need no check, because kustomize itself rejects a file outside the
  // kustomization's directory. It would download a URL, though.
  const remote =
    bases.find((it) => remoteBase.test(it)) ?? references.find((it) => /^https?:/i.test(it));
  if (remote !== undefined)
    throw new NotRendered(`its resource ${withoutCredentials(remote)} is remote`);
  const namedPaths = [...bases, ...references].map((it) => resolve(dirname(file), it));
  const files = [file, ...namedPaths.filter(isFile)];
  for (const base of bases) {
    const baseFile = findKustomizationFile(resolve(dirname(file), base));
    if (baseFile === undefined) continue;
    // Either the directory or the file may be a link that leaves the repository, so both are checked.
    repository.confine(dirname(baseFile));
    files.push(...listNeededFiles(repository.confine(baseFile), repository, visited));
  }
  return files;
}
