// Checks the objects that a server dry run cannot check. It stores no Namespace or CRD, so the server
// answers NotFound for an object that needs one from the same manifests.
import { getObjects, getString, getStrings } from '../../apiserver/apimachinery/field-accessors.ts';
import { stringifyJson, toJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  parseApiVersion,
  type JsonObject,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.ts';
import {
  defaultMinor,
  newestMinor,
  oldestMinor,
  Release,
} from '../../apiserver/releases/release.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { checkObject } from '../../client/diagnostics/check-object.ts';
import { KindCatalog } from '../../client/diagnostics/kind-catalog.ts';
import { Locator } from '../../client/diagnostics/locator.ts';
import { Subject } from '../../client/diagnostics/wording.ts';
import { DiagnosedError } from '../../client/manifests/diagnosed-error.ts';
import { resourcePath, RestMapper, type ServedResource } from '../../client/rest-mapper.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { readObject } from './writer.ts';

/** The user may lack the permission for these reads. The check then does without them. */
function ignoreServerError(error: unknown): undefined {
  if (!(error instanceof ServerError)) throw error;
  return undefined;
}

const admissionPath = '/apis/admissionregistration.k8s.io';
/** The collections of objects that can change an object before it is validated. */
const mutatorPaths = [
  `${admissionPath}/v1/mutatingwebhookconfigurations`,
  ...['v1', 'v1beta1', 'v1alpha1'].map((it) => `${admissionPath}/${it}/mutatingadmissionpolicies`),
];

/** Resolves to undefined if the server's release lacks the collection. */
const readIfServed = (client: ApiClient, path: string): Promise<KubeObject | undefined> =>
  readObject(client, path).catch((error: unknown) => {
    if (error instanceof ServerError && error.code === 404) return undefined;
    throw error;
  });

/** It ignores selectors and conditions, which can depend on the new namespace. */
function mayMutate(mutator: JsonObject, group: string, plural: string): boolean {
  if (mutator['kind'] === 'LimitRange') return plural === 'pods';
  const rules = [
    ...getObjects(mutator, 'webhooks').flatMap((webhook) => getObjects(webhook, 'rules')),
    ...getObjects(mutator, 'spec', 'matchConstraints', 'resourceRules'),
  ];
  return rules.some(
    (rule) =>
      getStrings(rule, 'apiGroups').some((it) => it === '*' || it === group) &&
      getStrings(rule, 'resources').some((it) => ['*', '*/*', plural].includes(it)),
  );
}

interface OfflineCheckOptions {
  readonly isStrict: boolean;
  readonly onWarning: (text: string) => void;
}

/** The objects of the same manifests that a real apply would have stored by now. */
interface NewObjects {
  /** The CRD of the checked object. */
  readonly crd: KubeObject | undefined;
  readonly mutators: readonly KubeObject[];
}

export class OfflineCheck {
  readonly #client: ApiClient;
  readonly #options: OfflineCheckOptions;
  readonly #resources: RestMapper;
  readonly #catalog: KindCatalog;
  readonly #isKnownRelease: boolean;

  private constructor(client: ApiClient, options: OfflineCheckOptions, servedMinor: number) {
    const minor = Math.min(Math.max(servedMinor, oldestMinor), newestMinor);
    this.#client = client;
    this.#options = options;
    this.#resources = new RestMapper(client);
    this.#catalog = new KindCatalog(new Release({ minor }));
    this.#isKnownRelease = minor === servedMinor;
  }

  /** Uses the rules of the server's release, or of the nearest one that is known. */
  static async open(client: ApiClient, options: OfflineCheckOptions): Promise<OfflineCheck> {
    const version = toJson(
      (await client.json({ path: '/version' }).catch(ignoreServerError)) ?? {},
    );
    const minorText = isJsonObject(version) ? getString(version, 'minor') : '';
    return new OfflineCheck(client, options, Number.parseInt(minorText) || defaultMinor);
  }

  /**
   * Reports a problem as a warning if the server may accept the object anyway.
   *
   * @throws DiagnosedError if the server would reject the object.
   */
  async check({ object, source, origin }: SourceManifest, added: NewObjects): Promise<void> {
    const catalog = this.#catalog;
    const find = () => catalog.find(object.apiVersion, object.kind);
    const crd = added.crd ?? (find() === undefined ? await this.#readCrd(object) : undefined);
    if (crd !== undefined) catalog.addCrd(crd);
    const locator = origin && new Locator(origin.file, origin.parsed);
    const subject = new Subject(object, locator ?? { holdsSecret: object.kind === 'Secret' });
    const problems = checkObject(subject, {
      catalog,
      resource: find() ?? catalog.schemaless,
      completeness: 'complete',
      placeholders: [],
      isLiteral: true,
    }).filter(
      ({ severity, code }) =>
        severity !== 'warning' && (code !== 'unknown-field' || this.#options.isStrict),
    );
    if (problems.length === 0) return;
    const reasons = problems.flatMap(({ message, hint }) => [message, hint ?? []].flat());
    const message = printable(`${source}: ${reasons.join('; ')}`);
    if (!(await this.#wouldReject(object, added))) {
      this.#options.onWarning(`${message} (found by an offline check; the server may accept it)`);
      return;
    }
    throw new DiagnosedError(
      message,
      problems.flatMap((it) => locator?.atField(it, { object, path: origin?.path ?? [] }) ?? []),
      { line: origin?.line },
    );
  }

  /** The offline rules know neither the server's feature gates nor its admission. */
  async #wouldReject(object: KubeObject, { crd, mutators }: NewObjects): Promise<boolean> {
    const resource = crd
      ? undefined
      : await this.#resources.resolveKind(object.apiVersion, object.kind);
    const rejection = resource && (await this.#dryRunInDefault(object, resource));
    // The server decodes an object before any admission plugin can change it.
    if (rejection?.status?.reason === 'BadRequest') return true;
    const plural = resource?.plural ?? getString(crd, 'spec', 'names', 'plural');
    const { group } = parseApiVersion(object.apiVersion);
    const installed = await this.#readMutators().catch(ignoreServerError);
    if (installed === undefined) return false;
    if ([...installed, ...mutators].some((it) => mayMutate(it, group, plural))) return false;
    // The server cannot be asked about a CRD that it does not have.
    return resource === undefined
      ? this.#isKnownRelease
      : rejection?.code === 400 || rejection?.code === 422;
  }

  async #readMutators(): Promise<JsonObject[]> {
    const lists = await Promise.all(mutatorPaths.map((path) => readIfServed(this.#client, path)));
    return lists.flatMap((list) => getObjects(list, 'items'));
  }

  /** Resolves to the server's error, if any. Validation is the same in every namespace. */
  async #dryRunInDefault(
    object: KubeObject,
    resource: ServedResource,
  ): Promise<ServerError | undefined> {
    const namespace = 'default';
    const validation = this.#options.isStrict ? 'Strict' : 'Ignore';
    try {
      await this.#client.send({
        method: 'POST',
        path: `${resourcePath(resource, namespace)}?dryRun=All&fieldValidation=${validation}`,
        contentType: 'application/json',
        body: stringifyJson({ ...object, metadata: { ...object.metadata, namespace } }),
      });
      return undefined;
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      return error;
    }
  }

  async #readCrd({ apiVersion, kind }: KubeObject): Promise<KubeObject | undefined> {
    const { plural } = await this.#resources.resolveKind(apiVersion, kind);
    const name = `${plural}.${parseApiVersion(apiVersion).group}`;
    const path = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}`;
    return readObject(this.#client, path).catch(ignoreServerError);
  }
}
