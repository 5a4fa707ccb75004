// Starts the aggregator with its front-proxy certificate. It is loaded only with
// --enable-aggregation.
import assert from 'node:assert/strict';
import { Aggregator } from '../aggregator/aggregator.ts';
import { availabilityController } from '../aggregator/availability-controller.ts';
import type { Controller } from '../../controllers/framework/types.ts';
import type { Config } from '../flags/config.ts';
import type { ApiDeps } from '../../apiserver/api-deps.ts';
import { openFrontProxyCa } from './certs/front-proxy-ca.ts';
import type { ServerContext } from './server-context.ts';
import { retryUntilStoreAvailable } from './storage-backend/read-retry-store.ts';
import { createControllerApi } from './create-controller-api.ts';

export interface Aggregation {
  readonly aggregator: Aggregator;
  readonly controller: Controller;
}

/** `onCasChanged` is called when the front-proxy CA of another server appears or disappears. */
export async function startAggregation(
  config: Config,
  context: ServerContext,
  deps: ApiDeps,
  onCasChanged: () => void,
): Promise<Aggregation> {
  const { credentials, clock, starting, lifetime } = context;
  const { aggregation, frontProxy } = config;
  assert(aggregation !== undefined && deps.proxy !== undefined);
  const { proxyClient } = credentials;
  const openCa = () => openFrontProxyCa(config, context, deps.layout.root, onCasChanged);
  const aggregator = new Aggregator({
    api: createControllerApi(deps),
    signal: lifetime.signal,
    services: deps.proxy.services,
    frontProxy,
    rejectsRedirects: aggregation.rejectsRedirects,
    clientCertificate: proxyClient
      ? () => Promise.resolve(credentials.proxyClient ?? proxyClient)
      : await retryUntilStoreAvailable(openCa, clock, starting),
  });
  await aggregator.start();
  context.keyUsers?.onReplaced(() => {
    aggregator.checkBackends();
  });
  return { aggregator, controller: availabilityController(aggregator) };
}
