// Finds the Flux and Argo CD objects that may apply a file or a directory, without rendering them.
// Such an object is called an owner of the path. For example, a Flux Kustomization with
// `path: ./apps` is an owner of apps/web/pod.yaml.
//
// delivery-edits.ts reads the owners' patches, which may add the fields that a manifest lacks. A
// missed owner would cause a false error, so an object counts as an owner if that is uncertain.
import { join, posix } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.ts';
import { getOrCompute } from '../../../runtime/collections/collections.ts';
import { variable } from '../../repository/clusters/gitops-files.ts';
import { isInside } from '../../repository/files/root.ts';
import type { SourceField, SourceFiles } from '../../repository/files/source-files.ts';
import { Checkout, hasNamedSegment } from '../../repository/model/checkout.ts';
import type { Survey } from '../host.ts';
import { findSettings, hasTemplatedEdits, listPaths } from './delivery-settings.ts';

/** The path whose owners are searched. */
interface SearchedPath {
  /** Whether the path is at or below a directory that an object names, such as `./apps`. */
  readonly isBelow: (directory: string) => boolean;
  /**
   * The files with a `path:` that covers the path, according to a search of their text. That search
   * also understands variables and templates, as in `path: apps/{{name}}`.
   */
  readonly namingFiles: readonly string[];
}

export class OwnerFinder {
  readonly #survey: Survey;
  readonly #sources: SourceFiles;
  readonly #ownersByPath = new Map<string, SourceField[]>();
  readonly #pathsByOwner = new WeakMap<SourceField, string[]>();
  #checkout: Checkout | undefined;

  constructor(survey: Survey, sources: SourceFiles) {
    this.#survey = survey;
    this.#sources = sources;
  }

  /** Returns the owners of a file or a directory, given its real path. */
  find(path: string): SourceField[] {
    return getOrCompute(this.#ownersByPath, path, () => {
      const searched = this.#toSearchedPath(path);
      return [...this.#survey.gitOps.deliveries]
        .flatMap((file) => this.#sources.objectsOf(file))
        .filter((object) => this.#mayDeliver(object, searched));
    });
  }

  #toSearchedPath(path: string): SearchedPath {
    const { gitOps } = this.#survey;
    // The answers are cached, because different clusters mostly name the same directories.
    const answers = new Map<string, boolean>();
    return {
      // An object's directory is relative to the root of its source. That is the repository root,
      // or a subdirectory that the repository publishes as an OCI artifact. `posix.join` keeps a
      // `..` from leading above that root.
      isBelow: (directory) =>
        getOrCompute(answers, directory, () =>
          gitOps.sourceRoots.some((root) => isInside(join(root, posix.join('/', directory)), path)),
        ),
      namingFiles: gitOps.listFilesNaming(path, { includesRoot: false }),
    };
  }

  #mayDeliver(object: SourceField, { isBelow, namingFiles }: SearchedPath): boolean {
    // The fields of a template cannot be read, so the search of its file's text decides.
    if (hasTemplatedEdits(object)) return namingFiles.includes(object.file);
    if (!isDeliveryKind(object)) return false;
    const directories = getOrCompute(this.#pathsByOwner, object, () => listPaths(object));
    // An object without a path may apply any directory of its source: the default is the repository
    // root, and a patch may set another path.
    if (directories.length === 0) return this.#mayHaveLocalSource(object, '*');
    return directories.some((directory) => {
      const hasVariable = directory.includes('{');
      if (hasVariable) return namingFiles.includes(object.file);
      // A directory such as `./` exists in every repository. Only the object's source tells whether
      // it means the repository that is being checked.
      if (!hasNamedSegment(directory)) return this.#mayHaveLocalSource(object, directory);
      return isBelow(directory);
    });
  }

  /**
   * Whether an object's source may be the repository that is being checked. Flux names the source
   * in `sourceRef`, and Argo CD in `repoURL`. The source's URL is compared with the git remotes.
   * @param relativePath The directory that the object applies, or `*` if that is unknown. It
   *   matters only in a checkout without remotes. There, any URL is accepted, except for the root.
   */
  #mayHaveLocalSource(object: SourceField, relativePath: string): boolean {
    const checkout = (this.#checkout ??= new Checkout(this.#survey.repository.root));
    const mayBeLocalUrl = (url: string): boolean =>
      variable.test(url) || checkout.confidenceIn({ url }, relativePath) !== 'none';
    const mayBeLocalReference = ({ value }: SourceField): boolean => {
      const kind = getString(value, 'kind');
      const name = getString(value, 'name');
      // The content of an artifact or a bucket is assumed to come from elsewhere.
      if (kind === 'OCIRepository' || kind === 'Bucket') return false;
      // `flux-system` is the source that `flux bootstrap` creates for the repository itself.
      if (name === 'flux-system') return true;
      const hasUnknownUrl = kind !== 'GitRepository' || variable.test(name);
      if (hasUnknownUrl) return true;
      return this.#listGitUrls(name).some(mayBeLocalUrl);
    };
    const answers = [
      ...findSettings(object, 'sourceRef').map(mayBeLocalReference),
      ...findSettings(object, 'repoURL').map(({ value }) => mayBeLocalUrl(stringOrEmpty(value))),
    ];
    // If the object names no source, a patch may add any.
    return answers.length === 0 || answers.includes(true);
  }

  /** Returns the URL of each GitRepository with this name, in any namespace. */
  #listGitUrls(name: string): string[] {
    const { sources: filesWithSources, deliveries: filesWithDeliveries } = this.#survey.gitOps;
    return [...filesWithSources, ...filesWithDeliveries]
      .flatMap((file) => this.#sources.objectsOf(file))
      .filter(({ value }) => getString(value, 'kind') === 'GitRepository')
      .filter(({ value }) => getString(value, 'metadata', 'name') === name)
      .map(({ value }) => getString(value, 'spec', 'url'));
  }
}

const isDeliveryKind = ({ value }: SourceField): boolean =>
  /^(?:Kustomization|ResourceSet|Application|ApplicationSet)$/.test(getString(value, 'kind'));
