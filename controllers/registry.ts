// The controllers that run by default, and the function that starts them. README.md describes how
// to add one.
import { setMaxListeners } from 'node:events';
import { systemNamespaces } from '../apiserver/bootstrap/bootstrap.ts';
import { asSeedTemplate } from '../apiserver/bootstrap/seed.ts';
import type { KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import { tokenControllerName, startTokenController } from './service-account/token-controller.ts';
import {
  buildAuthenticationConfigMap,
  startClusterAuthenticationTrust,
} from './cluster-authentication-trust.ts';
import { csrApproverName, startCsrApprover } from './certificates/csr-approver.ts';
import { csrCleanerName, startCsrCleaner } from './certificates/csr-cleaner.ts';
import { csrSignerName, startCsrSigner } from './certificates/csr-signer.ts';
import {
  podCertificateCleanerName,
  startPodCertificateCleaner,
} from './certificates/pod-certificate-cleaner.ts';
import {
  startTrustBundlePublisher,
  trustBundlePublisherName,
} from './certificates/trust-bundle-publisher.ts';
import { startCompactor } from './compactor.ts';
import type { Controller, ControllerSettings } from './framework/types.ts';
import { startCrdControllers } from './crd/crd-controllers.ts';
import { eventCleanerName, startEventCleaner } from './event-ttl.ts';
import { startFlowControl, startFlowSchemaStatus } from './flow-control/flow-control.ts';
import {
  garbageCollectorName,
  startGarbageCollector,
} from './garbage-collector/garbage-collector.ts';
import { alwaysLeading, runWhileLeader, type Leadership } from './framework/leader-election.ts';
import {
  defaultServiceAccount,
  startDefaultServiceAccounts,
} from './service-account/default-service-account.ts';
import { startNamespaceDeletion } from './namespace/namespace-deletion.ts';
import { buildRootCaConfigMap, startRootCaPublisher } from './namespace/root-ca-publisher.ts';
import {
  legacyTokenCleanerName,
  startLegacyTokenCleaner,
} from './service-account/legacy-token-cleaner.ts';
import { startAdmissionPolicyStatus } from './admission-policy-status.ts';
import { quotaControllerName, startResourceQuotas } from './resource-quota/resource-quotas.ts';
import { roleAggregationControllerName, startRoleAggregation } from './cluster-role-aggregation.ts';
import { serviceCidrControllerName, startServiceCidrs } from './service-cidrs.ts';
import { startServiceAllocationRepair } from './service-allocations.ts';
import { protectionControllers } from './pvc-pv-protection.ts';
import { startRbacReconciler } from './rbac-reconciler.ts';
import { startKubernetesService, startSystemNamespaces } from './system-objects.ts';
import { startBootstrapTokenCleaner } from './bootstrap-token-cleaner.ts';
import {
  storageVersionMigratorName,
  startStorageMigrations,
} from './storage-version-migration/storage-migration.ts';
import type { ControllerApi } from './framework/controller-api.ts';

const inSystemNamespaces = (build: (namespace: string) => KubeObject): KubeObject[] =>
  systemNamespaces.map(({ metadata }) => build(metadata.name ?? ''));

const systemServiceAccounts = inSystemNamespaces(defaultServiceAccount).map(asSeedTemplate);

const controllers: readonly Controller[] = [
  { name: 'definitions', start: startCrdControllers, isCore: true },
  { name: 'kubernetes-service', start: startKubernetesService, isCore: true },
  { name: 'system-namespaces', start: startSystemNamespaces, isCore: true },
  { name: 'rbac-defaults', start: startRbacReconciler, isCore: true },
  {
    name: 'authentication-info',
    start: startClusterAuthenticationTrust,
    isCore: true,
    watchesLargeKind: true,
    seeds: ({ rootCa }) =>
      rootCa === undefined ? [] : [buildAuthenticationConfigMap(rootCa.authenticationInfo)],
  },
  { name: 'flow-control', start: startFlowControl, isCore: true },
  { name: 'service-claims', start: startServiceAllocationRepair, isCore: true },
  { name: 'namespace', start: startNamespaceDeletion },
  { name: garbageCollectorName, start: startGarbageCollector },
  {
    name: 'serviceaccount-controller',
    start: startDefaultServiceAccounts,
    seeds: () => systemServiceAccounts,
  },
  {
    name: 'root-ca-certificate-publisher-controller',
    start: startRootCaPublisher,
    seeds: ({ rootCa }) =>
      rootCa === undefined
        ? []
        : inSystemNamespaces((name) => buildRootCaConfigMap(name, rootCa.bundle)),
  },
  { name: tokenControllerName, start: startTokenController },
  { name: 'token-cleaner-controller', start: startBootstrapTokenCleaner },
  { name: legacyTokenCleanerName, start: startLegacyTokenCleaner },
  { name: 'validatingadmissionpolicy-status-controller', start: startAdmissionPolicyStatus },
  { name: 'flowschema-status-controller', start: startFlowSchemaStatus },
  { name: roleAggregationControllerName, start: startRoleAggregation },
  { name: csrSignerName, start: startCsrSigner },
  { name: csrApproverName, start: startCsrApprover },
  { name: csrCleanerName, start: startCsrCleaner },
  { name: podCertificateCleanerName, start: startPodCertificateCleaner },
  { name: trustBundlePublisherName, start: startTrustBundlePublisher },
  { name: serviceCidrControllerName, start: startServiceCidrs },
  ...protectionControllers,
  { name: quotaControllerName, start: startResourceQuotas },
  { name: storageVersionMigratorName, start: startStorageMigrations },
  { name: eventCleanerName, start: startEventCleaner },
  {
    name: 'compactor',
    start: (context) => {
      startCompactor(context.api.storage.store, context, context.compactEveryMs);
    },
  },
];

export const coreControllers = controllers.filter(({ isCore }) => isCore === true);
/** The controllers that --controllers can enable or disable. */
export const optionalControllers = controllers.filter(({ isCore }) => isCore !== true);

export interface ControllersOptions extends ControllerSettings {
  readonly api: ControllerApi;
  readonly signal: AbortSignal;
  readonly leadership?: Leadership;
  /**
   * Called when a controller fails to start, which is retried, or when its work fails repeatedly.
   */
  readonly report?: (controller: string, error: unknown, about?: string) => void;
}

/**
 * Runs the controllers while this server leads. If it leads now, resolves once all have started.
 */
export async function startControllers(
  options: ControllersOptions,
  selected: readonly Controller[] = optionalControllers,
): Promise<void> {
  const { api, signal, leadership = alwaysLeading } = options;
  const { clock } = api;
  // Each controller adds a listener.
  setMaxListeners(0, signal);
  const starting = selected.map(({ name, start }) => {
    const report = (error: unknown, about?: string): void => {
      // Errors caused by shutdown are not reported.
      if (!signal.aborted) options.report?.(name, error, about);
    };
    const begin = async (term: AbortSignal): Promise<void> =>
      start({
        ...options,
        api: api.fencedBy(leadership.fence()),
        clock,
        signal: term,
        report,
      });
    return runWhileLeader({ leadership, clock, signal, start: begin, onError: report });
  });
  await Promise.all(starting);
}
