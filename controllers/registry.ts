// The controllers that run by default, and the function that starts them. README.md describes how
// to add one.
import { setMaxListeners } from 'node:events';
import { systemNamespaces } from '../apiserver/bootstrap/bootstrap.ts';
import { asSeedTemplate } from '../apiserver/bootstrap/seed.ts';
import type { KubeObject } from '../apiserver/apimachinery/kube-object.ts';
import {
  createTokenReconciler,
  tokenControllerName,
  watchDeletedTokens,
} from './service-account/token-controller.ts';
import {
  buildAuthenticationConfigMap,
  createAuthenticationTrust,
} from './cluster-authentication-trust.ts';
import { createCsrApprover } from './certificates/csr-approver.ts';
import { startCsrCleaner } from './certificates/csr-cleaner.ts';
import { createCsrSigner } from './certificates/csr-signer.ts';
import { createPodCertificateCleaner } from './certificates/pod-certificate-cleaner.ts';
import {
  startTrustBundlePublisher,
  trustBundlePublisherName,
} from './certificates/trust-bundle-publisher.ts';
import { startCompactor } from './compactor.ts';
import type { Controller, ControllerContext, ControllerSettings } from './framework/types.ts';
import { startCrdControllers } from './crd/crd-controllers.ts';
import { eventCleanerName, startEventCleaner } from './event-ttl.ts';
import { ensureDefaultFlowControl } from './flow-control/default-config-ensurer.ts';
import { flowSchemaStatus } from './flow-control/schema-status.ts';
import {
  garbageCollectorName,
  startGarbageCollector,
} from './garbage-collector/garbage-collector.ts';
import { alwaysLeading, runWhileLeader, type Leadership } from './framework/leader-election.ts';
import {
  defaultServiceAccount,
  serviceAccountController,
} from './service-account/default-service-account.ts';
import { startNamespaceDeletion } from './namespace/namespace-deletion.ts';
import { buildRootCaConfigMap, createRootCaPublisher } from './namespace/root-ca-publisher.ts';
import { startLegacyTokenCleaner } from './service-account/legacy-token-cleaner.ts';
import { createAdmissionPolicyStatus } from './admission-policy-status.ts';
import { quotaControllerName, startResourceQuotas } from './resource-quota/resource-quotas.ts';
import { roleAggregationControllerName, roleAggregation } from './cluster-role-aggregation.ts';
import { createServiceCidrController } from './service-cidrs.ts';
import { startServiceAllocationRepair } from './service-allocations.ts';
import { protectionControllers } from './pvc-pv-protection.ts';
import { startRbacReconciler } from './rbac-reconciler.ts';
import { startKubernetesService, startSystemNamespaces } from './system-objects.ts';
import { bootstrapTokenCleaner } from './bootstrap-token-cleaner.ts';
import {
  storageVersionMigratorName,
  startStorageMigrations,
} from './storage-version-migration/storage-migration.ts';
import type { ControllerApi } from './framework/controller-api.ts';
import { startReconciler } from './framework/reconcile/start-reconciler.ts';
import { sleep } from '../runtime/time/clock.ts';

const inSystemNamespaces = (build: (namespace: string) => KubeObject): KubeObject[] =>
  systemNamespaces.map(({ metadata }) => build(metadata.name ?? ''));

const systemServiceAccounts = inSystemNamespaces(defaultServiceAccount).map(asSeedTemplate);

/** Keeps the APF controllers out of server startup, when bootstrap has just written the defaults. */
const flowControlDelayMs = 500;

const controllers: readonly Controller[] = [
  { name: 'definitions', start: startCrdControllers, isCore: true },
  { name: 'kubernetes-service', start: startKubernetesService, isCore: true },
  { name: 'system-namespaces', start: startSystemNamespaces, isCore: true },
  { name: 'rbac-defaults', start: startRbacReconciler, isCore: true },
  {
    name: 'authentication-info',
    reconcilers: [createAuthenticationTrust],
    isCore: true,
    watchesLargeKind: true,
    seeds: ({ rootCa }) =>
      rootCa === undefined ? [] : [buildAuthenticationConfigMap(rootCa.authenticationInfo)],
  },
  {
    name: 'flow-control',
    start: ensureDefaultFlowControl,
    startDelayMs: flowControlDelayMs,
    isCore: true,
  },
  { name: 'service-claims', start: startServiceAllocationRepair, isCore: true },
  { name: 'namespace', start: startNamespaceDeletion },
  { name: garbageCollectorName, start: startGarbageCollector },
  {
    name: 'serviceaccount-controller',
    reconcilers: [serviceAccountController],
    seeds: () => systemServiceAccounts,
  },
  {
    name: 'root-ca-certificate-publisher-controller',
    reconcilers: [createRootCaPublisher],
    seeds: ({ rootCa }) =>
      rootCa === undefined
        ? []
        : inSystemNamespaces((name) => buildRootCaConfigMap(name, rootCa.bundle)),
  },
  { name: tokenControllerName, reconcilers: [createTokenReconciler], start: watchDeletedTokens },
  { name: 'token-cleaner-controller', reconcilers: [bootstrapTokenCleaner] },
  { name: 'legacy-serviceaccount-token-cleaner-controller', start: startLegacyTokenCleaner },
  {
    name: 'validatingadmissionpolicy-status-controller',
    reconcilers: [createAdmissionPolicyStatus],
  },
  {
    name: 'flowschema-status-controller',
    reconcilers: [flowSchemaStatus],
    startDelayMs: flowControlDelayMs,
  },
  { name: roleAggregationControllerName, reconcilers: [roleAggregation] },
  { name: 'certificatesigningrequest-signing-controller', reconcilers: [createCsrSigner] },
  { name: 'certificatesigningrequest-approving-controller', reconcilers: [createCsrApprover] },
  { name: 'certificatesigningrequest-cleaner-controller', start: startCsrCleaner },
  { name: 'podcertificaterequest-cleaner-controller', reconcilers: [createPodCertificateCleaner] },
  { name: trustBundlePublisherName, start: startTrustBundlePublisher },
  { name: 'service-cidr-controller', reconcilers: [createServiceCidrController] },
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
  const starting = selected.map((controller) => {
    const report = (error: unknown, about?: string): void => {
      // Errors caused by shutdown are not reported.
      if (!signal.aborted) options.report?.(controller.name, error, about);
    };
    const begin = async (term: AbortSignal): Promise<void> => {
      const fenced = api.fencedBy(leadership.fence());
      const context = { ...options, api: fenced, clock, signal: term, report };
      if (controller.startDelayMs === undefined) await startController(controller, context);
      else
        void sleep(clock, controller.startDelayMs, term).then(() =>
          term.aborted ? undefined : startController(controller, context),
        );
    };
    return runWhileLeader({ leadership, clock, signal, start: begin, onError: report });
  });
  await Promise.all(starting);
}

async function startController(
  { reconcilers = [], start }: Controller,
  context: ControllerContext,
): Promise<void> {
  const startReconcilers = async (): Promise<void> => {
    for (const each of reconcilers) {
      const reconciler = typeof each === 'function' ? each(context) : each;
      if (reconciler !== undefined) await startReconciler(context, reconciler);
    }
  };
  await Promise.all([startReconcilers(), start?.(context)]);
}
