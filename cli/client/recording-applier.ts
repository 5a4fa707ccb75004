// Applies manifests, and keeps each object as it was before and after, for `apply -o` and `diff`.
import type { Json, KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import type { SourceManifest } from '../../apiserver/apimachinery/manifest-reader.js';
import type { ApiClient } from '../../client/api-client.js';
import { Applier, type ApplierOptions, type AppliedLine } from '../../client/apply/applier.js';
import { HttpEndpoint } from '../../client/object-endpoint.js';
import { diagnose } from './host.js';
import type { OfflineCheck } from './offline-check.js';

export interface AppliedManifest extends AppliedLine {
  /** Undefined for a new object. */
  readonly before: KubeObject | undefined;
  /** The server's response. If nothing was sent, it is the live object, or else the manifest. */
  readonly after: KubeObject;
}

/** These can change later objects before they are validated. */
const mutatorKinds = ['LimitRange', 'MutatingWebhookConfiguration', 'MutatingAdmissionPolicy'];

export class RecordingApplier {
  readonly #applier: Applier;
  readonly #openOfflineCheck: () => Promise<OfflineCheck>;
  #offlineCheck: OfflineCheck | undefined;
  readonly #mutators: KubeObject[] = [];
  #endpoint: RecordingEndpoint | undefined;

  constructor(client: ApiClient, options: ApplierOptions) {
    const isStrict = (options.validate ?? 'strict') === 'strict';
    const { onWarning } = options;
    // The check loads the server's rules, which most dry runs do not need.
    this.#openOfflineCheck = async () =>
      (await import('./offline-check.js')).OfflineCheck.open(client, { isStrict, onWarning });
    this.#applier = new Applier(client, {
      ...options,
      endpointOf: (_object, writeOptions, path) =>
        (this.#endpoint = new RecordingEndpoint(client, path, writeOptions)),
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
      const { before, after = manifest.object } = recorded() ?? {};
      return { ...result, before, after };
    } catch (error) {
      throw await diagnose(error, manifest, recorded()?.before);
    }
  }
}

class RecordingEndpoint extends HttpEndpoint {
  before: KubeObject | undefined;
  after: KubeObject | undefined;
  #hasAppliedInDryRun = false;

  override async get(): Promise<KubeObject | undefined> {
    this.before = await super.get();
    this.after = this.before;
    return this.before;
  }

  override async create(object: Json): Promise<KubeObject | undefined> {
    // Safe because the applier sends a whole object.
    this.after = object as KubeObject;
    const created = await super.create(object);
    this.after = created ?? this.after;
    return created;
  }

  override async patch(
    ...args: Parameters<HttpEndpoint['patch']>
  ): Promise<KubeObject | undefined> {
    const patched = await super.patch(...args);
    // A dry run stores nothing, so the result of a second patch would lack the applied changes.
    if (!this.#hasAppliedInDryRun) this.after = patched ?? this.after;
    this.#hasAppliedInDryRun ||= args[0] === 'apply' && this.options.dryRun === 'server';
    return patched;
  }
}
