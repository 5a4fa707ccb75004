// Routes the group versions that APIServices register to their extension API servers. Every server
// of a cluster checks the backends itself. It is loaded only with --enable-aggregation.
import { setImmediate } from 'node:timers';
import { ApiError, serviceUnavailable } from '../../apiserver/apimachinery/api-error.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { UserInfo } from '../../apiserver/apimachinery/user-info.ts';
import type { FrontProxyOptions } from '../../apiserver/auth/authentication/request-header.ts';
import type {
  AggregatedApis,
  AggregatedClient,
  AggregatedResource,
} from '../../controllers/framework/aggregated-apis.ts';
import { stopOnAbort } from '../../controllers/framework/leader-election.ts';
import type { AggregatedVersion } from '../../apiserver/http/proxy/aggregated-documents.ts';
import { BackendError } from '../../apiserver/http/proxy/backend-request.ts';
import { identityHeaders } from '../../apiserver/http/proxy/headers.ts';
import { forward, forwardedHeaders, toReply } from '../../apiserver/http/proxy/reverse-proxy.ts';
import type { Reply, RequestContext } from '../../apiserver/http/request-context.ts';
import { textReply } from '../../apiserver/http/response/util.ts';
import { compareVersions } from '../../apiserver/kinds/resource-registry.ts';
import {
  getObject,
  getString,
  getStrings,
  isSet,
} from '../../apiserver/apimachinery/field-accessors.ts';
import { createAggregatedClient } from './aggregated-client.ts';
import { ExtensionServer, type ExtensionServerDeps } from './extension-server.ts';
import { missingServiceReason, type CheckResult } from './resolve-service.ts';
import type { ControllerApi } from '../../controllers/framework/controller-api.ts';
import { listerFor } from '../../controllers/framework/listed-kinds.ts';
import type { Informer } from '../../apiserver/storage/informer.ts';

export interface AggregatorDeps extends Pick<
  ExtensionServerDeps,
  'services' | 'clientCertificate'
> {
  readonly api: ControllerApi;
  readonly signal: AbortSignal;
  readonly frontProxy: FrontProxyOptions;
  readonly rejectsRedirects: boolean;
}

export interface Availability extends CheckResult {
  readonly status: 'True' | 'False';
}

const groupVersionPath = /^\/apis\/([^/?]+)\/([^/?.]+)(?:[/?]|$)/;
/** Every user may read /openapi, so only the document itself is forwarded. */
const openApiPath = /^\/openapi\/v3\/apis\/([^/]+)\/([^/.]+)$/;
/** A backend that resolves `..` would serve another path than the one that was authorized. */
const dotSegment = /\/\.\.?(?:\/|$)/;
const metricsApiService = 'v1beta1.metrics.k8s.io';

/** The name of an APIService is `version.group`. */
const groupVersionOf = (name: string): string => name.replace(/^([^.]*)\.(.*)$/, '$2/$1');

export class Aggregator implements AggregatedApis {
  readonly #deps: AggregatorDeps;
  /** By the name of the APIService, which is `version.group`. */
  readonly #servers = new Map<string, ExtensionServer>();
  readonly #listeners = new Set<() => void>();
  /** The APIService names of the group versions that this server implements. */
  readonly #builtIn: ReadonlySet<string>;
  #informer: Informer | undefined;
  #versions: readonly AggregatedVersion[] = [];
  #resources: readonly AggregatedResource[] = [];

  constructor(deps: AggregatorDeps) {
    this.#deps = deps;
    const builtIn = deps.api.resources.served.all().filter(({ isCustom }) => isCustom !== true);
    this.#builtIn = new Set(builtIn.map(({ group, version }) => `${version}.${group}`));
  }

  /** Resolves when all APIServices are known. Their backends may not have been checked yet. */
  async start(): Promise<void> {
    const { api, signal } = this.#deps;
    const addressSources = api.resources
      .all()
      .filter(({ plural }) => ['services', 'endpoints', 'endpointslices'].includes(plural))
      .map((resource) => api.storage.layout.path(resource));
    const unobserve = api.observeKeys((storagePath, path) => {
      if (!addressSources.includes(storagePath)) return;
      for (const server of this.#servers.values())
        // The caches receive the change after this observer.
        if (path.startsWith(`${server.serviceNamespace}/`))
          setImmediate(() => void server.checkIfMoved());
    });
    stopOnAbort(signal, () => {
      unobserve();
      for (const server of this.#servers.values()) server.stop();
    });
    this.#informer = listerFor(api, 'APIService').watch({
      signal,
      onKnown: this.#refresh,
      onChange: ({ path, after }) => {
        this.#register(path, getObject(after?.read(), 'spec'));
      },
    });
    await this.#informer.synced;
  }

  /** A check is also when a backend's connections take a new client certificate. */
  checkBackends(): void {
    for (const server of this.#servers.values()) server.checkSoon();
  }

  #register(name: string, spec: JsonObject | undefined): void {
    const server = this.#servers.get(name);
    if (spec === undefined || !isSet(spec, 'service') || this.#isReserved(name)) {
      server?.stop();
      if (this.#servers.delete(name)) this.#refresh();
    } else if (server === undefined) {
      const deps = { ...this.#deps, clock: this.#deps.api.clock, onChange: this.#refresh };
      this.#servers.set(name, new ExtensionServer(spec, deps));
    } else server.update(spec);
  }

  /** Controllers and admission use built-in groups in the process, so those cannot be replaced. */
  #isReserved(name: string): boolean {
    return this.#builtIn.has(name) && name !== metricsApiService;
  }

  /**
   * Returns undefined if this server handles the group version itself: when the backend is
   * simulated, or when the backend that would replace the built-in metrics API is unavailable.
   */
  #find(name: string): ExtensionServer | undefined {
    const server = this.#servers.get(name);
    const isIgnored = this.#builtIn.has(name) ? !server?.endpoint : server?.isSimulated;
    return isIgnored === true ? undefined : server;
  }

  #activeServers(): ExtensionServer[] {
    return [...this.#servers.keys()].flatMap((name) => this.#find(name) ?? []);
  }

  readonly #refresh = (): void => {
    this.#versions = this.#activeServers()
      .filter(({ result }) => result !== undefined)
      .map(({ version }) => version)
      .sort(
        (a, b) => b.versionPriority - a.versionPriority || compareVersions(a.version, b.version),
      );
    this.#resources = this.#versions.flatMap(({ group, version, resources }) =>
      resources.map((entry) => ({
        isAggregated: true,
        group,
        version,
        plural: getString(entry, 'resource'),
        kind: getString(entry, 'responseKind', 'kind'),
        scope: entry['scope'] === 'Namespaced' ? 'Namespaced' : 'Cluster',
        verbs: getStrings(entry, 'verbs'),
      })),
    );
    for (const listener of this.#listeners) listener();
  };

  readonly versions = (): readonly AggregatedVersion[] => this.#versions;

  resources(): readonly AggregatedResource[] {
    return this.#resources;
  }

  unavailable(): readonly string[] {
    const failing = this.#activeServers()
      .filter(({ endpoint }) => endpoint === undefined)
      .map(({ version: { group, version } }) => `${group}/${version}`);
    const unreadable = [...(this.#informer?.unreadablePaths() ?? [])]
      .filter((name) => !this.#builtIn.has(name))
      .map(groupVersionOf);
    return [...failing, ...unreadable].sort();
  }

  uninstalled(): readonly string[] {
    return this.#activeServers()
      .filter(({ result }) => result?.reason === missingServiceReason)
      .map(({ version: { group, version } }) => `${group}/${version}`);
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  client(user: UserInfo, signal: AbortSignal): AggregatedClient {
    const endpointOf = ({ group, version }: AggregatedResource) =>
      this.#find(`${version}.${group}`)?.endpoint;
    return createAggregatedClient(endpointOf, user, signal);
  }

  /** Returns the Available condition of an APIService that has a Service, once it is known. */
  availability(name: string): Availability | undefined {
    if (this.#isReserved(name)) {
      const message = 'a built-in group version cannot be served by another server';
      return { status: 'False', reason: 'BuiltInGroupVersion', message };
    }
    const { result, endpoint } = this.#servers.get(name) ?? {};
    return result && { status: endpoint ? 'True' : 'False', ...result };
  }

  #findByPath(path: string): ExtensionServer | undefined {
    if (this.#servers.size === 0 || dotSegment.test(path)) return undefined;
    const [, group = '', version = ''] =
      groupVersionPath.exec(path) ?? openApiPath.exec(path) ?? [];
    return this.#find(`${version}.${group}`);
  }

  readonly serves = (url: string): boolean => this.#findByPath(url)?.endpoint !== undefined;

  /** Handles a request for an aggregated group version. It passes all others on. */
  route(
    context: RequestContext,
    handleLocally: (context: RequestContext) => Promise<Reply>,
  ): Promise<Reply> {
    const server = this.#findByPath(context.info.path);
    if (server === undefined) return handleLocally(context);
    context.releaseSeats?.();
    // Only the first check shows whether the backend is simulated.
    return server.checked.then(() =>
      server.isSimulated ? handleLocally(context) : this.#forward(context, server),
    );
  }

  async #forward(context: RequestContext, server: ExtensionServer): Promise<Reply> {
    const { endpoint } = server;
    if (endpoint === undefined) return textReply(503, 'service unavailable\n');
    const { info, search, user } = context;
    const { frontProxy, rejectsRedirects } = this.#deps;
    const headers = {
      ...identityHeaders(user),
      ...forwardedHeaders(context),
      host: endpoint.authority,
    };
    const options = { path: info.path, search, headers, frontProxy };
    const response = await forward(context, endpoint, options).catch((error: unknown) => {
      server.checkSoon();
      if (!(error instanceof BackendError)) throw error;
      throw serviceUnavailable(`error trying to reach service: ${error.message}`);
    });
    const { code, message } = response;
    const { location } = message.headers;
    // A backend redirects a request for an outdated OpenAPI document to the current one.
    const isDocumentRedirect =
      info.type === 'path' && location?.startsWith(`${info.path}?`) === true;
    if (isDocumentRedirect) server.checkSoon();
    else if (rejectsRedirects && code >= 300 && code < 400 && location !== undefined) {
      message.destroy();
      const text = 'the backend attempted to redirect this request, which is not permitted';
      throw new ApiError(502, '', text);
    }
    return toReply(context, response);
  }
}
