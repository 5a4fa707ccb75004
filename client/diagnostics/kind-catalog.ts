// The kinds that manifests are checked against: the built-in ones, and those of CRDs and schemas.
import { parseApiVersion, type JsonObject } from '../../apiserver/apimachinery/kube-object.js';
import type { Resource } from '../../apiserver/kinds/resource.js';
import { defaultRelease, type Release } from '../../apiserver/releases/release.js';
import { OfflineValidator } from '../../apiserver/rest/offline-validator.js';

export interface KindName {
  readonly apiVersion: string;
  readonly kind: string;
}

const anyKind: KindName = { apiVersion: 'frontdesk.invalid/v1', kind: '*' };

export class KindCatalog extends OfflineValidator {
  constructor(release: Release = defaultRelease) {
    super(release);
  }

  /** Serves a kind that has only a schema. Its status is ignored, as that of most CRDs is. */
  addSchema({ apiVersion, kind }: KindName, openAPIV3Schema: JsonObject): void {
    const { group, version } = parseApiVersion(apiVersion);
    const versions = [
      {
        name: version,
        served: true,
        storage: true,
        schema: { openAPIV3Schema },
        subresources: { status: {} },
      },
    ];
    this.addCrd({
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: {},
      spec: { group, names: { kind }, versions },
    });
  }

  /** A resource that accepts any content, and so checks only the metadata. */
  get schemaless(): Resource {
    const resource = this.find(anyKind.apiVersion, anyKind.kind);
    if (resource !== undefined) return resource;
    this.addSchema(anyKind, { type: 'object', 'x-kubernetes-preserve-unknown-fields': true });
    return this.schemaless;
  }
}
