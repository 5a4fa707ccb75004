// Builds the HTTP handler and starts the HTTPS listener.
import { Listener } from '../../http/transport/listener.js';
import type { FailureLog } from '../../http/filters/error-to-status.js';
import { RequestMetrics } from '../../http/filters/request-metrics.js';
import { ProtobufAnswers } from '../../http/response/protobuf-response.js';
import type { Config } from '../../flags/config.js';
import { isUnspecified } from '../../pki/serving-sans.js';
import type { Pki } from '../../pki/pki.js';
import { RestHandler, type RestDeps } from '../../rest/rest-handler.js';
import type { Access } from '../create-api.js';
import type { Ground } from '../server-context.js';
import { openPastApi } from '../time-travel/historical-api.js';
import { Past } from '../time-travel/historical-api-cache.js';
import { openFairness } from './flow-control.js';
import { createHandler, createRoutes, type HandlerParts } from './handler.js';
import { healthChecks, ServerState } from './health-checks.js';

export interface ServedApi {
  readonly listener: Listener;
  readonly url: string;
  /** The IP address at which clients reach the server. */
  readonly ip: string;
  readonly port: number;
  readonly metrics: RequestMetrics;
  /** The state that health checks report. */
  readonly state: ServerState;
}

export async function serveApi(
  config: Config,
  ground: Ground,
  deps: RestDeps,
  access: Access,
  pki: Pki,
): Promise<ServedApi> {
  const { clock, credentials, lifetime } = ground;
  const state = new ServerState();
  const metrics = new RequestMetrics();
  const ip = isUnspecified(config.bindAddress) ? '127.0.0.1' : config.bindAddress;
  const bound: { listener?: Listener } = {};
  const address = (): string => `${ip.includes(':') ? `[${ip}]` : ip}:${bound.listener?.port ?? 0}`;
  const failures: FailureLog = (message, error, { method, rawPath: path, auditId }) => {
    ground.log(message, { method, path, auditId }, error);
  };
  const parts: HandlerParts = {
    ...ground,
    ...access,
    config,
    deps,
    rest: new RestHandler(deps),
    metrics,
    fairness: openFairness(config, deps, metrics, lifetime.signal),
    protobuf: new ProtobufAnswers(),
    health: healthChecks(ground, config, state),
    failures,
    address,
  };
  const past = new Past({
    ...ground,
    open: async (store, signal) => {
      const detected = { ...config, storageLayout: deps.layout.layout };
      const then = await openPastApi(detected, ground, access, store, signal);
      const ofThen = { store, deps: then, rest: new RestHandler(then), node: undefined };
      return createRoutes({ ...parts, ...ofThen, lifetime: { signal } });
    },
  });
  const handler = createHandler(parts, past);
  const listening = {
    ...config,
    serving: credentials.serving ?? pki.serving,
    clientAuthorities: [
      pki.authority,
      ...credentials.clientAuthorities,
      ...credentials.proxyAuthorities,
    ],
  };
  const listener = await Listener.listen(listening, handler, clock, failures);
  bound.listener = listener;
  lifetime.closesLater(() => listener.close());
  return { listener, url: `https://${address()}`, ip, port: listener.port, metrics, state };
}
