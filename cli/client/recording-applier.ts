// Applies manifests, and keeps each object as it was before and after, for `apply -o` and `diff`.
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import {
  parseApiVersion,
  type Json,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { Applier, type ApplierOptions, type AppliedLine } from '../../client/apply/applier.ts';
import type { ObjectEndpoint, WriteOptions } from '../../client/object-endpoint.ts';
import { formatObjectName } from '../../client/rest-mapper.ts';
import { diagnose } from './host.ts';
import type { OfflineCheck } from './offline-check.ts';

export interface AppliedManifest extends AppliedLine {
  /** Undefined for a new object. */
  readonly before: KubeObject | undefined;
  /** The object that is stored, or that the dry run would have stored. */
  readonly after: KubeObject;
}

/** These can change later objects before they are validated. */
const mutatorKinds = ['LimitRange', 'MutatingWebhookConfiguration', 'MutatingAdmissionPolicy'];

export class RecordingApplier {
  readonly #applier: Applier;
  readonly #openOfflineCheck: () => Promise<OfflineCheck>;
  #offlineCheck: OfflineCheck | undefined;
  readonly #mutators: KubeObject[] = [];
  readonly #manifestsByName = new Map<string, SourceManifest>();
  readonly #onWarning: (text: string) => void;
  #endpoint: RecordingEndpoint | undefined;

  constructor(client: ApiClient, options: ApplierOptions) {
    const isStrict = (options.validate ?? 'strict') === 'strict';
    const { onWarning } = options;
    this.#onWarning = onWarning;
    // The check loads the server's rules, which most dry runs do not need.
    this.#openOfflineCheck = async () =>
      (await import('./offline-check.ts')).OfflineCheck.open(client, { isStrict, onWarning });
    this.#applier = new Applier(client, {
      ...options,
      endpointOf: (_object, _options, standard) =>
        (this.#endpoint = new RecordingEndpoint(standard)),
    });
  }

  /** Rejects with a DiagnosedError, which takes the live object into account. */
  async apply(manifest: SourceManifest): Promise<AppliedManifest> {
    const previous = this.#endpoint;
    // A dry run opens no endpoint for an object whose CRD does not exist yet.
    const recorded = (): RecordingEndpoint | undefined =>
      this.#endpoint === previous ? undefined : this.#endpoint;
    try {
      const result = await this.#applier.applyAndLocate(manifest.object, async (crd) => {
        this.#offlineCheck ??= await this.#openOfflineCheck();
        await this.#offlineCheck.check(manifest, { crd, mutators: this.#mutators });
      });
      if (mutatorKinds.includes(manifest.object.kind)) this.#mutators.push(manifest.object);
      this.#warnIfRepeated(manifest, result.namespace);
      const { before, after = manifest.object } = recorded() ?? {};
      return { ...result, before, after };
    } catch (error) {
      throw await diagnose(error, manifest, recorded()?.before);
    }
  }

  /** As in kubectl, the last copy of an object counts. Bundles often repeat one unchanged. */
  #warnIfRepeated(manifest: SourceManifest, namespace: string | undefined): void {
    const { apiVersion, kind, metadata } = manifest.object;
    const key = [parseApiVersion(apiVersion).group, kind, namespace, metadata.name].join('/');
    const earlier = this.#manifestsByName.get(key);
    this.#manifestsByName.set(key, manifest);
    if (earlier !== undefined && !equalJson(earlier.object, manifest.object))
      this.#onWarning(
        `${manifest.source} replaces the ${kind} of the same name in ${earlier.source}`,
      );
  }
}

class RecordingEndpoint implements ObjectEndpoint {
  readonly options: WriteOptions;
  before: KubeObject | undefined;
  after: KubeObject | undefined;
  readonly #endpoint: ObjectEndpoint;
  #hasWritten = false;

  constructor(endpoint: ObjectEndpoint) {
    this.options = endpoint.options;
    this.#endpoint = endpoint;
  }

  async get(): Promise<KubeObject | undefined> {
    const live = await this.#endpoint.get();
    if (!this.#hasWritten) {
      if (live !== undefined) rejectIfBeingDeleted(live);
      this.before = live;
    }
    this.after = live;
    return live;
  }

  async create(object: Json): Promise<KubeObject | undefined> {
    return this.#record(await this.#endpoint.create(object));
  }

  async patch(...args: Parameters<ObjectEndpoint['patch']>): Promise<KubeObject | undefined> {
    return this.#record(await this.#endpoint.patch(...args));
  }

  #record(written: KubeObject | undefined): KubeObject | undefined {
    this.#hasWritten = true;
    this.after = written;
    return written;
  }
}

/** kubectl only warns and succeeds, although the applied object then disappears. */
function rejectIfBeingDeleted({ apiVersion, kind, metadata }: KubeObject): void {
  const { name = '', namespace, deletionTimestamp } = metadata;
  if (deletionTimestamp === undefined) return;
  const label = formatObjectName({ groupVersion: apiVersion, singular: kind.toLowerCase() }, name);
  const target = namespace === undefined ? label : `${label} -n ${namespace}`;
  throw new Error(
    `${label} is being deleted, so the applied object would disappear; run \`frontdesk wait --for=delete ${target}\`, and apply it again`,
  );
}
