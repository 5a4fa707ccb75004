// Creates a Deployment for each Website, and claims its domain for as long as the Website exists.
// Every event triggers the same reconciliation against the Website's current state.
import {
  CustomObjectsApi,
  KubernetesObjectApi,
  makeInformer,
  PatchStrategy,
  setHeaderOptions,
  type Informer,
  type KubeConfig,
  type KubernetesListObject,
  type KubernetesObject,
  type ObjectCache,
  type V1Deployment,
} from '@kubernetes/client-node';

export interface Website extends KubernetesObject {
  spec: { domain: string; image: string; replicas: number };
  status?: { readyReplicas?: number; observedGeneration?: number };
}

/** Domains are external to the cluster, so they would leak without a finalizer. */
export interface Domains {
  claim(domain: string): Promise<void>;
  release(domain: string): Promise<void>;
}

const apiVersion = 'example.com/v1';
const group = { group: 'example.com', version: 'v1' };
const finalizer = 'example.com/domain';
const manager = 'website-operator';
const retryMs = 1000;

export class WebsiteOperator {
  readonly #domains: Domains;
  readonly #objects: KubernetesObjectApi;
  readonly #custom: CustomObjectsApi;
  readonly #websites: Informer<Website> & ObjectCache<Website>;
  readonly #deployments: Informer<V1Deployment> & ObjectCache<V1Deployment>;
  /** The work queue of `namespace/name` keys to reconcile. */
  readonly #due = new Set<string>();
  #working: Promise<void> | undefined;
  #isStopped = false;

  constructor(config: KubeConfig, domains: Domains) {
    this.#domains = domains;
    this.#objects = KubernetesObjectApi.makeApiClient(config);
    this.#custom = config.makeApiClient(CustomObjectsApi);
    this.#websites = makeInformer<Website>(
      config,
      `/apis/${apiVersion}/websites`,
      () =>
        this.#custom.listCustomObjectForAllNamespaces({
          ...group,
          resourcePlural: 'websites',
        }) as Promise<KubernetesListObject<Website>>,
    );
    this.#deployments = makeInformer<V1Deployment>(config, '/apis/apps/v1/deployments', () =>
      this.#objects.list<V1Deployment>('apps/v1', 'Deployment'),
    );
  }

  async start(): Promise<void> {
    await this.#follow(this.#websites);
    // A Deployment has the name of its Website.
    await this.#follow(this.#deployments);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#due.clear();
    await Promise.all([this.#websites.stop(), this.#deployments.stop(), this.#working]);
  }

  async #follow<T extends KubernetesObject>(informer: Informer<T>): Promise<void> {
    informer.on('change', ({ metadata }) => this.#look(`${metadata?.namespace}/${metadata?.name}`));
    // This informer stops after an error, such as a restart of the server, until it is started again.
    informer.on('error', (error) => {
      if (this.#isStopped) return;
      console.error(`the watch failed: ${error}; reconnecting`);
      setTimeout(() => this.#isStopped || informer.start(), retryMs);
    });
    await informer.start();
  }

  #look(key: string): void {
    if (this.#isStopped) return;
    this.#due.add(key);
    this.#working ??= this.#work();
  }

  /** Reconciles one key at a time. A key that is queued again goes to the end. */
  async #work(): Promise<void> {
    for (const key of this.#due) {
      this.#due.delete(key);
      try {
        await this.#reconcile(key);
      } catch (error) {
        console.error(`${key}: ${error}; trying again`);
        setTimeout(() => this.#look(key), retryMs);
      }
    }
    this.#working = undefined;
  }

  async #reconcile(key: string): Promise<void> {
    const [namespace = '', name = ''] = key.split('/');
    const website = this.#websites.get(name, namespace);
    if (website === undefined) return;
    const { uid, deletionTimestamp, finalizers = [] } = website.metadata ?? {};
    // Including the UID prevents an apply from recreating a Website that was just deleted.
    const identity = { name, namespace, uid };
    const self = { apiVersion, kind: 'Website' };
    if (deletionTimestamp !== undefined) {
      if (!finalizers.includes(finalizer)) return;
      await this.#domains.release(website.spec.domain);
      // Server-side apply removes the finalizer, because this manager omits it.
      await this.#apply({ ...self, metadata: identity });
      return;
    }
    await this.#apply({ ...self, metadata: { ...identity, finalizers: [finalizer] } });
    await this.#domains.claim(website.spec.domain);
    const owner = { ...self, name, uid: uid ?? '', controller: true };
    const deployment = await this.#apply(deploymentOf(website, owner));
    await this.#report(website, deployment.status?.readyReplicas ?? 0);
  }

  #apply<T extends KubernetesObject>(object: T): Promise<T> {
    const { ServerSideApply } = PatchStrategy;
    return this.#objects.patch(object, undefined, undefined, manager, true, ServerSideApply);
  }

  async #report({ metadata }: Website, readyReplicas: number): Promise<void> {
    const { name = '', namespace = '', generation } = metadata ?? {};
    const body = { status: { readyReplicas, observedGeneration: generation } };
    await this.#custom.patchNamespacedCustomObjectStatus(
      { ...group, plural: 'websites', namespace, name, body, fieldManager: manager },
      setHeaderOptions('Content-Type', PatchStrategy.MergePatch),
    );
  }
}

function deploymentOf(
  { metadata, spec }: Website,
  owner: { apiVersion: string; kind: string; name: string; uid: string },
): V1Deployment {
  const { name = '', namespace } = metadata ?? {};
  const labels = { website: name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name, namespace, ownerReferences: [owner] },
    spec: {
      replicas: spec.replicas,
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: { containers: [{ name: 'web', image: spec.image }] },
      },
    },
  };
}
