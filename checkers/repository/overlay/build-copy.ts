// Builds a temporary copy of a kustomization's files, in which some are replaced.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { symlink } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import type { KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { BuildFailure, renderKustomization } from '../kustomize/program.js';
import type { RenderContext } from '../model/delivery.js';
import { digestOf } from '../model/render-cache.js';
import type { SourceResolver } from '../model/source-resolver.js';
import { portableNameOf } from '../working-directory.js';
import type { BuildInputs } from './build-inputs.js';

export interface Copy extends Pick<BuildInputs, 'links'> {
  /** The content of each file, by its path in the repository. */
  readonly contents: ReadonlyMap<string, Buffer>;
  readonly readsAnyFile: boolean;
}

interface CopyContext extends Pick<RenderContext, 'directory' | 'signal'> {
  readonly repository: Pick<SourceResolver, 'root'>;
}

export const digestOfCopy = (directory: string, copy: Copy, repository: SourceResolver): string =>
  digestOf(
    `${repository.describe(directory)} ${copy.readsAnyFile}`,
    ...[...copy.contents].flatMap(([file, content]) => [repository.describe(file), content]),
    ...[...copy.links].flat().map((path) => repository.describe(path)),
  );

/**
 * The copy has the layout of the repository. The calls are synchronous, because for many small files
 * that takes a fraction of the CPU time.
 * @throws BuildFailure, which names the original files.
 */
export async function buildCopy(
  path: string,
  { contents, links, readsAnyFile }: Copy,
  { repository, directory, signal }: CopyContext,
): Promise<KubeObject[]> {
  const root = realpathSync.native(mkdtempSync(join(directory, 'build-')));
  const inCopy = (original: string): string => join(root, relative(repository.root, original));
  for (const [link, target] of links) {
    mkdirSync(inCopy(target), { recursive: true });
    mkdirSync(dirname(inCopy(link)), { recursive: true });
    // A link below another one may already exist as the target's own directory.
    await symlink(inCopy(target), inCopy(link), 'junction').catch(() => undefined);
  }
  for (const parent of new Set([...contents.keys()].map((file) => dirname(file))))
    mkdirSync(inCopy(parent), { recursive: true });
  for (const [file, content] of contents) writeFileSync(inCopy(file), content);
  try {
    const options = { readsAnyFile, isOffline: true };
    const manifests = await renderKustomization(inCopy(path), signal, options);
    return manifests.map(({ object }) => object);
  } catch (error) {
    if (!(error instanceof BuildFailure)) throw error;
    const shownRoot = portableNameOf(repository.root);
    const message = error.message
      .replaceAll(root + sep, shownRoot === '' ? '' : `${shownRoot}/`)
      .replaceAll(root, shownRoot || '.');
    throw new BuildFailure(message, error.reason.replaceAll(root, repository.root));
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
}
