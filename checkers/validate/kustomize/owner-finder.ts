// Finds the Flux and Argo CD objects that may deliver a path, without rendering them. If it is unclear
// whether an object delivers the path, the object is included.
import { join, posix } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { stringOrEmpty } from '../../../apiserver/apimachinery/kube-object.js';
import { getOrCompute } from '../../../runtime/collections.js';
import { variable } from '../../repository/clusters/gitops-files.js';
import { isInside } from '../../repository/files/root.js';
import type { SourceField, SourceFiles } from '../../repository/files/source-files.js';
import { Checkout, hasNamedSegment } from '../../repository/model/checkout.js';
import type { Survey } from '../host.js';
import { findSettings, hasTemplatedEdits, listPaths } from './delivery-settings.js';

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

  /** @param path The real path of a file or a directory. */
  find(path: string): SourceField[] {
    return getOrCompute(this.#ownersByPath, path, () => {
      const { gitOps } = this.#survey;
      const namingFiles = gitOps.listFilesNaming(path, { includesRoot: false });
      // The answers are cached, because the deliveries of different clusters mostly have the same
      // paths.
      const answers = new Map<string, boolean>();
      const isBelow = (name: string): boolean =>
        getOrCompute(answers, name, () =>
          gitOps.sourceRoots.some((root) => isInside(join(root, posix.join('/', name)), path)),
        );
      return [...gitOps.deliveries]
        .flatMap((it) => this.#sources.objectsOf(it))
        .filter((object) => this.#mayDeliver(object, isBelow, namingFiles));
    });
  }

  /**
   * Whether an object may deliver the path that `find` is looking for.
   * @param isBelow Whether that path is in a directory such as `./apps`.
   * @param namingFiles The files whose text mentions that path.
   */
  #mayDeliver(
    object: SourceField,
    isBelow: (name: string) => boolean,
    namingFiles: readonly string[],
  ): boolean {
    if (hasTemplatedEdits(object)) return namingFiles.includes(object.file);
    if (!isDeliveryKind(object)) return false;
    const names = getOrCompute(this.#pathsByOwner, object, () => listPaths(object));
    // Without a path, the object may deliver anything: the default is the repository root, and a
    // patch may set another path.
    if (names.length === 0) return this.#mayHaveLocalSource(object, '*');
    return names.some((name) => {
      if (name.includes('{')) return namingFiles.includes(object.file);
      // A path such as `./` exists in every repository, so only the source tells whether it is this
      // one.
      if (!hasNamedSegment(name)) return this.#mayHaveLocalSource(object, name);
      return isBelow(name);
    });
  }

  /**
   * Whether the object's source may be this repository. If it has none, a patch may add any source.
   */
  #mayHaveLocalSource(object: SourceField, relativePath: string): boolean {
    const checkout = (this.#checkout ??= new Checkout(this.#survey.repository.root));
    const mayBeLocalUrl = (url: string): boolean =>
      variable.test(url) || checkout.confidenceIn({ url }, relativePath) !== 'none';
    const mayBeLocalReference = ({ value }: SourceField): boolean => {
      const [kind, name] = [getString(value, 'kind'), getString(value, 'name')];
      if (kind === 'OCIRepository' || kind === 'Bucket') return false;
      if (kind !== 'GitRepository' || name === 'flux-system' || variable.test(name)) return true;
      return this.#listGitUrls(name).some(mayBeLocalUrl);
    };
    const answers = [
      ...findSettings(object, 'sourceRef').map(mayBeLocalReference),
      ...findSettings(object, 'repoURL').map(({ value }) => mayBeLocalUrl(stringOrEmpty(value))),
    ];
    return answers.length === 0 || answers.includes(true);
  }

  #listGitUrls(name: string): string[] {
    const { sources, deliveries } = this.#survey.gitOps;
    return [...sources, ...deliveries]
      .flatMap((file) => this.#sources.objectsOf(file))
      .filter(({ value }) => getString(value, 'kind') === 'GitRepository')
      .filter(({ value }) => getString(value, 'metadata', 'name') === name)
      .map(({ value }) => getString(value, 'spec', 'url'));
  }
}

const isDeliveryKind = ({ value }: SourceField): boolean =>
  /^(?:Kustomization|ResourceSet|Application|ApplicationSet)$/.test(getString(value, 'kind'));
