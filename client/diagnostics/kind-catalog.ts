// The kinds that manifests are checked against: the built-in ones, and those of CRDs and schemas.
import { getObjects, getString, getStrings } from '../../apiserver/apimachinery/field-accessors.ts';
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  parseApiVersion,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { defaultRelease, type Release } from '../../apiserver/releases/release.ts';
import { OfflineValidator } from '../../apiserver/rest/offline-validator.ts';

export interface KindName {
  readonly apiVersion: string;
  readonly kind: string;
}

const anyKind: KindName = { apiVersion: 'frontdesk.invalid/v1', kind: '*' };

export interface CrdOrigin {
  /** Whether a kustomization, a chart or a delivery has the CRD, which is then deployed. */
  readonly isListed?: boolean;
  /** The CRD's own file, if `file` is the kustomization that has built it. */
  readonly writtenIn?: string;
}

interface CrdCopy {
  /** It decides how near the copy is. */
  readonly file: string;
  readonly writtenIn: string;
  readonly crd: KubeObject;
  /** Among equally near copies, the highest wins. */
  readonly rank: number;
}

interface CrdCopies {
  readonly byFile: Map<string, CrdCopy>;
  /** Those that are equally good for the file that is being checked. */
  best: readonly CrdCopy[];
  served: CrdCopy;
}

const namedRank = 2;

const groupKindKeyOf = (group: string, kind: string): string => `${group} ${kind}`;

function withHighest<T>(items: readonly T[], scoreOf: (item: T) => number): T[] {
  const highest = Math.max(...items.map(scoreOf));
  return items.filter((item) => scoreOf(item) === highest);
}

export class KindCatalog extends OfflineValidator {
  /** The copies of each CRD among the inputs, by group and kind. */
  readonly #crds = new Map<string, CrdCopies>();
  readonly #fromSchemas = new Set<Resource>();
  readonly #isNamedCrdFile: (file: string) => boolean;
  #hasRepeatedCrds = false;
  #clusters: readonly ReadonlySet<string>[] = [];

  /** @param isNamedCrdFile Whether the user has named a file as a source of CRDs. */
  constructor(
    release: Release = defaultRelease,
    isNamedCrdFile: (file: string) => boolean = () => false,
  ) {
    super(release);
    this.#isNamedCrdFile = isNamedCrdFile;
  }

  /** Whether several files define the same kind, as the folders of two clusters may. */
  get hasRepeatedCrds(): boolean {
    return this.#hasRepeatedCrds;
  }

  addCrdOfFile(
    file: string,
    crd: KubeObject,
    { isListed = false, writtenIn = file }: CrdOrigin = {},
  ): void {
    const key = groupKindKeyOf(
      getString(crd, 'spec', 'group'),
      getString(crd, 'spec', 'names', 'kind'),
    );
    const copy = {
      file,
      writtenIn,
      crd,
      rank: this.#isNamedCrdFile(writtenIn) ? namedRank : Number(isListed),
    };
    const byFile = this.#crds.get(key)?.byFile ?? new Map<string, CrdCopy>();
    this.#crds.set(key, { byFile: byFile.set(file, copy), best: [copy], served: copy });
    this.#hasRepeatedCrds ||= byFile.size > 1;
    this.addCrd(crd);
  }

  /**
   * Of each repeated CRD, serves the copy whose path shares the most with that of the file. Among
   * equally near copies, one that the user has named comes first, and then one that is deployed.
   * @param clusters The files of each cluster that gets the file. If they have copies, only those count.
   */
  useCrdsNearest(file: string, clusters: readonly ReadonlySet<string>[] = []): void {
    this.#clusters = clusters;
    if (!this.#hasRepeatedCrds) return;
    const segments = file.split(/[\\/]/);
    const countShared = (other: string): number =>
      [...other.split(/[\\/]/), ''].findIndex((segment, index) => segment !== segments[index]);
    for (const copies of this.#crds.values()) {
      const own = withHighest([...copies.byFile.values()], (it) =>
        Number(
          (it.rank === namedRank && clusters.length > 0) ||
            clusters.some((files) => files.has(it.writtenIn)),
        ),
      );
      const nearest = withHighest(own, (it) => countShared(it.file));
      copies.best = withHighest(nearest, ({ rank }) => rank);
      this.#serve(copies, copies.best[0]);
    }
  }

  /** A version counts only if each current cluster that has the kind's CRD serves it. */
  override find(apiVersion: string, kind: string): Resource | undefined {
    const resource = super.find(apiVersion, kind);
    if (resource?.isCustom !== true || !this.#hasRepeatedCrds) return resource;
    const copies = [...(this.#copiesOf({ apiVersion, kind })?.byFile.values() ?? [])];
    const serves = ({ crd }: CrdCopy): boolean =>
      getObjects(crd, 'spec', 'versions').some(
        (it) => it['name'] === resource.version && it['served'] === true,
      );
    const lacksVersion = (files: ReadonlySet<string>): boolean => {
      const own = copies.filter((it) => it.rank === namedRank || files.has(it.writtenIn));
      return own.length > 0 && !own.some(serves);
    };
    return this.#clusters.some(lacksVersion) ? undefined : resource;
  }

  /** Returns the file of the CRD that serves a kind, if other files define that kind too. */
  findCrdFile(name: KindName): string | undefined {
    const copies = this.#copiesOf(name);
    return copies !== undefined && copies.byFile.size > 1 ? copies.served.writtenIn : undefined;
  }

  /** Serves each other equally good copy of the kind's CRD in turn, until the caller stops. */
  *serveOtherCopies(name: KindName): Generator<{ file: string; resource: Resource }> {
    const copies = this.#copiesOf(name);
    if (copies === undefined) return;
    const { served, best } = copies;
    const { version } = parseApiVersion(name.apiVersion);
    try {
      for (const copy of best) {
        const versions = getObjects(copy.crd, 'spec', 'versions').map((it) => it['name']);
        if (!versions.includes(version) || equalJson(copy.crd['spec'], served.crd['spec']))
          continue;
        this.#serve(copies, copy);
        const resource = this.find(name.apiVersion, name.kind);
        if (resource !== undefined) yield { file: copy.writtenIn, resource };
      }
    } finally {
      this.#serve(copies, served);
    }
  }

  #copiesOf({ apiVersion, kind }: KindName): CrdCopies | undefined {
    return this.#crds.get(groupKindKeyOf(parseApiVersion(apiVersion).group, kind));
  }

  #serve(copies: CrdCopies, copy = copies.served): void {
    if (copy.crd !== copies.served.crd) this.addCrd(copy.crd);
    copies.served = copy;
  }

  /**
   * Serves a kind that has only a schema. Most CRDs have the status subresource, with which a create
   * drops the status. A schema that requires a status must come from a CRD without it.
   */
  addSchema({ apiVersion, kind }: KindName, openAPIV3Schema: JsonObject): void {
    const { group, version } = parseApiVersion(apiVersion);
    const versions = [
      {
        name: version,
        served: true,
        storage: true,
        schema: { openAPIV3Schema },
        subresources: getStrings(openAPIV3Schema, 'required').includes('status')
          ? {}
          : { status: {} },
      },
    ];
    this.addCrd({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: {},
      spec: { group, names: { kind }, versions },
    });
    const resource = this.find(apiVersion, kind);
    if (resource?.isCustom === true) this.#fromSchemas.add(resource);
  }

  /** Whether the resource comes from `addSchema`, and not from a CRD. */
  hasOnlySchema(resource: Resource): boolean {
    return this.#fromSchemas.has(resource);
  }

  /** A resource that accepts any content, and so checks only the metadata. */
  get schemaless(): Resource {
    const resource = this.find(anyKind.apiVersion, anyKind.kind);
    if (resource !== undefined) return resource;
    this.addSchema(anyKind, { type: 'object', 'x-kubernetes-preserve-unknown-fields': true });
    return this.schemaless;
  }
}
