// The registry of all controllers. To add one, add an entry here. Controllers run only on the
// elected leader, and restart from scratch in each leadership term.
import { systemNamespaces } from '../bootstrap/bootstrap.js';
import { alike } from '../bootstrap/seed.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import type { RestDeps } from '../rest/rest-deps.js';
import { accountSecretsName, startAccountSecrets } from './service-account/token-controller.js';
import { authenticationMap, startAuthenticationInfo } from './cluster-authentication-trust.js';
import { approvingName, startApproving } from './certificates/csr-approver.js';
import { cleaningName, startCleaning } from './certificates/csr-cleaner.js';
import { signingName, startSigning } from './certificates/csr-signer.js';
import { startCompactor } from './compactor.js';
import type { Controller, Settings } from './framework/types.js';
import { startDefinitionControllers } from './crd/crd-controllers.js';
import { eventCleanerName, startEventCleaner } from './event-ttl.js';
import { startFlowControl, startSchemaStatus } from './flow-control/flow-control.js';
import { startGarbageCollector } from './garbage-collector/garbage-collector.js';
import { alwaysLeading, whileLeading, type Leadership } from './framework/leader-election.js';
import { defaultAccount, startDefaultAccounts } from './service-account/default-service-account.js';
import { startNamespaceCleaner } from './namespace/namespace-deletion.js';
import { rootCaMap, startRootCaPublisher } from './namespace/root-ca-publisher.js';
import {
  oldTokenCleanerName,
  startOldTokenCleaner,
} from './service-account/legacy-token-cleaner.js';
import { startPolicyTypeChecks } from './admission-policy-status.js';
import { quotaControllerName, startResourceQuotas } from './resource-quota/resource-quotas.js';
import { aggregationName, startRoleAggregation } from './cluster-role-aggregation.js';
import { serviceCidrsName, startServiceCidrs } from './service-cidrs.js';
import { startServiceClaims } from './service-allocation-repair.js';
import { protectionControllers } from './pvc-pv-protection.js';
import { startStandingRoles } from './rbac-reconciler.js';
import { startKubernetesService, startSystemNamespaces } from './system-objects.js';
import { startTokenCleaner } from './bootstrap-token-cleaner.js';
import {
  migratorName,
  startStorageMigrations,
} from './storage-version-migration/storage-migration.js';

const inSystem = (make: (namespace: string) => KubeObject): KubeObject[] =>
  systemNamespaces.map(({ metadata }) => make(metadata.name ?? ''));

const systemAccounts = inSystem(defaultAccount).map(alike);

const controllers: readonly Controller[] = [
  { name: 'definitions', start: startDefinitionControllers, isOwn: true },
  { name: 'kubernetes-service', start: startKubernetesService, isOwn: true },
  { name: 'system-namespaces', start: startSystemNamespaces, isOwn: true },
  { name: 'rbac-defaults', start: startStandingRoles, isOwn: true },
  {
    name: 'authentication-info',
    start: startAuthenticationInfo,
    isOwn: true,
    seeds: ({ rootCa }) =>
      rootCa === undefined ? [] : [authenticationMap(rootCa.authenticationInfo)],
  },
  { name: 'flow-control', start: startFlowControl, isOwn: true },
  { name: 'service-claims', start: startServiceClaims, isOwn: true },
  { name: 'namespace', start: startNamespaceCleaner },
  { name: 'garbage-collector', start: startGarbageCollector },
  {
    name: 'serviceaccount-controller',
    start: startDefaultAccounts,
    seeds: () => systemAccounts,
  },
  {
    name: 'root-ca-certificate-publisher-controller',
    start: startRootCaPublisher,
    seeds: ({ rootCa }) =>
      rootCa === undefined ? [] : inSystem((name) => rootCaMap(name, rootCa.bundle)),
  },
  { name: accountSecretsName, start: startAccountSecrets },
  { name: 'token-cleaner-controller', start: startTokenCleaner },
  { name: oldTokenCleanerName, start: startOldTokenCleaner },
  { name: 'validatingadmissionpolicy-status-controller', start: startPolicyTypeChecks },
  { name: 'flowschema-status-controller', start: startSchemaStatus },
  { name: aggregationName, start: startRoleAggregation },
  { name: signingName, start: startSigning },
  { name: approvingName, start: startApproving },
  { name: cleaningName, start: startCleaning },
  { name: serviceCidrsName, start: startServiceCidrs },
  ...protectionControllers,
  { name: quotaControllerName, start: startResourceQuotas },
  { name: migratorName, start: startStorageMigrations },
  { name: eventCleanerName, start: startEventCleaner },
  {
    name: 'compactor',
    start: ({ rest, clock, signal, compactEveryMs }) => {
      startCompactor(rest.store, clock, signal, compactEveryMs);
    },
  },
];

export const ownControllers = controllers.filter(({ isOwn }) => isOwn === true);
/** The controllers that --controllers can enable or disable. */
export const otherControllers = controllers.filter(({ isOwn }) => isOwn !== true);

export interface ControllersOptions extends Settings {
  readonly rest: RestDeps;
  readonly signal: AbortSignal;
  readonly leadership?: Leadership;
  /**
   * Called when a controller fails to start, which is retried, or when its work fails repeatedly.
   */
  readonly failed?: (controller: string, error: unknown, about?: string) => void;
}

/**
 * Runs the controllers while this server leads. If it leads now, resolves once all have started.
 */
export async function startControllers(
  options: ControllersOptions,
  which: readonly Controller[] = otherControllers,
): Promise<void> {
  const { rest, signal, leadership = alwaysLeading, failed } = options;
  const { clock } = rest;
  const starting = which.map(({ name, start }) => {
    const report = (error: unknown, about?: string): void => {
      // Errors caused by shutdown are not reported.
      if (!signal.aborted) failed?.(name, error, about);
    };
    const begin = async (term: AbortSignal): Promise<void> =>
      start({ ...options, clock, signal: term, report });
    return whileLeading({ leadership, clock, signal, start: begin, failed: report });
  });
  await Promise.all(starting);
}
