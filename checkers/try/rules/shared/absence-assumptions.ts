// The assumptions that something which is missing here exists in the user's real cluster. For
// example, a missing Secret is only a note if a cert-manager Certificate names it, "assuming that"
// the Certificate's controller creates it.
import { getString } from '../../../../apiserver/apimachinery/field-accessors.ts';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import { describeObject } from '../../../report.ts';
import { labelOf, type AnyObject } from '../../snapshot/snapshot.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { Omission } from '../moments.ts';
import type { RuleAssumption } from '../rule.ts';
import type { AbsenceFacts, MissingObject } from './absence.ts';
import {
  findCreatingWorkloads,
  predictObjects,
  wouldProvideObject,
  wouldProvidePods,
} from './creators.ts';
import { candidateNames } from './explain-absence.ts';
import {
  findOperatorInputForObject,
  findOperatorInputForPods,
  findPodCreatingWorkload,
  findSelfLabelingWorkload,
  findTemplateOfFuturePods,
  isSystemObject,
  selectsSystemPods,
} from './likely-origins.ts';
import { hasSignOfMistake, hasUnboundAccount } from './signs-of-mistake.ts';
import { correctTypo, findSimilarName } from '../../../suggest-name.ts';

export const clusterProvides: RuleAssumption<AbsenceFacts> = {
  name: 'cluster-provides',
  summary:
    "Your cluster has the namespace `monitoring`, the StorageClass `gp3`, a node pool, or a ClusterIssuer. `shpo` beside the project's `shop` stays a warning.",
  explain: ({ absence }) => {
    switch (absence?.type) {
      case 'missing-object':
        return isExpectedFromCluster(absence) && 'your cluster has it';
      case 'no-matching-pod':
        return absence.isPeer && !absence.isTypo && 'your cluster has such Pods';
      case 'unknown-value':
        return absence.intended === undefined && 'your cluster has it';
      case undefined:
        return undefined;
    }
  },
};

function isExpectedFromCluster({ subject, target: { kind, namespace } }: MissingObject): boolean {
  // Only a project without an IngressClass of its own expects the class from the cluster.
  const isClustersClass = kind === 'IngressClass' && subject.list(kind).length === 0;
  // An ExternalName Service may be the alias of a Service that another project installs.
  const isAlias = subject.entry.type === 'Service' && namespace !== subject.namespace;
  return isClustersClass || isAlias;
}

/** Each of these names something in a real cluster that would provide what is missing. */
export const originAssumptions: readonly RuleAssumption<AbsenceFacts>[] = [
  {
    name: 'system-object',
    summary:
      "`k8s-app: kube-dns` in `kube-system` selects your cluster's Pods. Your cluster also has the system accounts, and OpenShift's roles.",
    explain: ({ absence }) => {
      if (absence?.type === 'missing-object')
        return (
          (isSystemObject(absence) || isCreatedByFluxOperator(absence)) &&
          'it is part of your cluster'
        );
      if (absence?.type !== 'no-matching-pod') return undefined;
      return selectsSystemPods(absence) && 'it selects system Pods, which are not simulated';
    },
  },
  {
    name: 'controller-creates-object',
    summary:
      "cert-manager, External Secrets, Sealed Secrets, Vault's operator or the Secrets Store CSI driver creates the Secret that its resource names, or OpenTelemetry's operator a ServiceAccount.",
    explain: ({ absence }) => {
      if (absence?.type !== 'missing-object') return undefined;
      const { subject, target } = absence;
      const predicted = predictObjects(subject, target).find(({ name }) => name === target.name);
      // `input` is the object from which the controller creates it, such as a Certificate.
      return predicted && `the controller of ${labelOf(predicted.input)} creates it`;
    },
  },
  {
    name: 'container-creates-object',
    summary:
      'A Job creates the Secret `tls`: it may create Secrets, can start without this one, and its arguments or its Role name `tls`.',
    explain: ({ absence }) => {
      if (absence?.type !== 'missing-object') return undefined;
      const { subject, target } = absence;
      const creators = findCreatingWorkloads(subject, target);
      const creator = creators.find(({ names }) => names.includes(target.name));
      return creator && `${creator.label}, which names it and may create it, does so`;
    },
  },
  {
    name: 'operator-creates-object',
    summary:
      'The operator of the Postgres resource `shop` creates the Secret `shop-app`, which is named after it.',
    explain: ({ absence }) => {
      if (absence?.type === 'missing-object') {
        const customResource = findOperatorInputForObject(absence);
        return customResource && `the operator of ${labelOf(customResource)} creates it`;
      }
      if (absence?.type !== 'no-matching-pod') return undefined;
      const customResource = findOperatorInputForPods(absence);
      return customResource && `the operator of ${labelOf(customResource)} creates such Pods`;
    },
  },
  {
    name: 'controller-adds-label',
    summary: "A selector names a label that a workload's controller adds to future Pods.",
    explain: ({ absence }) => {
      if (absence?.type !== 'no-matching-pod') return undefined;
      const template = findTemplateOfFuturePods(absence);
      return template && `it selects a future Pod of ${template.metadata.name}`;
    },
  },
  {
    name: 'pod-labels-itself',
    summary: "A Pod that may change Pods adds the missing label, as a database's leader does.",
    explain: ({ absence }) => {
      if (absence?.type !== 'no-matching-pod') return undefined;
      const workload = findSelfLabelingWorkload(absence);
      return workload && `a Pod of ${workload}, which may change Pods, labels itself`;
    },
  },
  {
    name: 'container-creates-pods',
    summary: 'A container that may create Pods creates the selected ones.',
    explain: ({ absence }) => {
      if (absence?.type !== 'no-matching-pod') return undefined;
      const workload = findPodCreatingWorkload(absence);
      return workload && `${workload}, which may create Pods, creates such Pods`;
    },
  },
  clusterProvides,
];

/** A Secret that is missing beside a HelmRelease with a remote chart, for example, may be in that chart. */
export const unrenderedSourceProvides: RuleAssumption<AbsenceFacts> = {
  name: 'unrendered-source-provides',
  summary: 'A delivery or chart that was not rendered or not applied creates the missing object.',
  explain: ({ absence }, { notRendered }) => {
    const source = findUnrenderedProvider(absence, notRendered);
    if (source === undefined) return undefined;
    const state = source.isRenderable === true ? 'applied' : 'rendered';
    return `${describeObject(source.object)}, which was not ${state}, delivers what is missing`;
  },
};

/** Charts commonly take the name of an existing object of these kinds as a value. */
const oftenExistingKinds = ['ClusterRole', 'ConfigMap', 'Secret'];
/** If one of these is missing, the simulated Pod does not start, so the run fails in any case. */
const podBlockingKinds = ['PersistentVolumeClaim', 'ServiceAccount'];
/** Another project may install these, as when this one has only an Ingress or an autoscaler. */
const applicationKinds = ['Deployment', 'Role', 'Service', 'StatefulSet'];

/** It applies last, because each other assumption says more exactly where an object comes from. */
export const objectAlreadyExists: RuleAssumption<AbsenceFacts> = {
  name: 'object-already-exists',
  summary:
    "Your cluster already has a Secret, ConfigMap or ClusterRole that the project only names. The same goes for a CronJob's PersistentVolumeClaim or ServiceAccount, and for the ServiceAccount of a binding. In a namespace where the project has no Pods, another project may install a Deployment, StatefulSet, Service or Role. A sign of a mistake, such as a typo or the wrong namespace, keeps the warning.",
  explain: ({ absence }) =>
    absence?.type === 'missing-object' &&
    mayAlreadyExist(absence) &&
    !hasSignOfMistake(absence) &&
    'your cluster has it',
};

function mayAlreadyExist({ subject, target: { kind, namespace } }: MissingObject): boolean {
  if (oftenExistingKinds.includes(kind)) return true;
  if (subject.entry.type === 'CronJob') return podBlockingKinds.includes(kind);
  // A binding may grant a role to an account that the user creates, as for the Pods of a workflow.
  if (kind === 'ServiceAccount' && subject.entry.type.endsWith('RoleBinding'))
    return !hasUnboundAccount(subject, namespace);
  const isOfApplication = applicationKinds.includes(kind) && namespace !== undefined;
  return isOfApplication && subject.pods(namespace).length === 0;
}

export const absenceAssumptions = [
  ...originAssumptions,
  unrenderedSourceProvides,
  objectAlreadyExists,
];

/** The kinds that `dependsOn` and a source reference name. Git delivers them, and hardly ever a chart. */
export const fluxKinds = [
  'Kustomization',
  'HelmRelease',
  'GitRepository',
  'HelmRepository',
  'OCIRepository',
];

/** The Flux Operator's chart flux-instance has the FluxInstance, and may not have been rendered. */
export const findFluxInstance = (subject: Subject): AnyObject | undefined =>
  subject.list('FluxInstance.fluxcd.controlplane.io')[0] ??
  subject.find('HelmRelease.helm.toolkit.fluxcd.io', undefined, 'flux-instance');

const fluxServices = ['notification-controller', 'source-controller', 'webhook-receiver'];

/** The operator installs Flux, and a source and a Kustomization for the instance's `sync`. */
function isCreatedByFluxOperator({
  subject,
  target: { kind, namespace, name },
}: MissingObject): boolean {
  const instance = findFluxInstance(subject);
  if (instance === undefined || instance.metadata.namespace !== namespace) return false;
  if (kind === 'Service') return fluxServices.includes(name);
  return (
    fluxKinds.includes(kind) && name === (getString(instance, 'spec', 'sync', 'name') || namespace)
  );
}

/** Returns undefined if the reference looks like a mistake, such as a typo. */
function findUnrenderedProvider(
  absence: AbsenceFacts['absence'],
  notRendered: readonly Omission[],
): Omission | undefined {
  if (notRendered.length === 0) return undefined;
  if (absence?.type === 'no-matching-pod') {
    const withPods = notRendered.filter(
      ({ objects }) => objects?.some((it) => wouldProvidePods(it, absence.wanted)) ?? true,
    );
    return absence.isTypo ? undefined : findSourceFor(absence.subject.namespace, withPods);
  }
  if (absence?.type !== 'missing-object') return undefined;
  const { subject, target } = absence;
  // An object that has existed at some time in this run did not come from an unrendered source.
  const hasEverExisted =
    subject.snapshot.named(target.kind, target.namespace, target.name).length > 0;
  const predictedNames = predictObjects(subject, target).map(({ name }) => name);
  const knownNames = [...candidateNames(subject, target), ...predictedNames];
  // A built-in role such as `admin` resembles many names, such as `flux-web-admin`.
  const findIntended = target.kind === 'ClusterRole' ? correctTypo : findSimilarName;
  const isTypo = findIntended(target.name, knownNames) !== undefined;
  const isProvider = (manifest: KubeObject): boolean =>
    (target.namespace === undefined || manifest.metadata.namespace === target.namespace) &&
    wouldProvideObject(manifest, target);
  const candidates = notRendered
    .filter(({ object }) => object.kind !== 'HelmRelease' || !fluxKinds.includes(target.kind))
    .filter(({ objectKinds }) => objectKinds?.includes(target.kind) ?? true)
    .filter(({ objects }) => objects?.some(isProvider) ?? true);
  return hasEverExisted || isTypo ? undefined : findSourceFor(target.namespace, candidates);
}

/** Returns a source that may deliver objects to the namespace. */
function findSourceFor(
  namespace: string | undefined,
  sources: readonly Omission[],
): Omission | undefined {
  // Any source may deliver a cluster-scoped object.
  if (namespace === undefined) return sources[0];
  const forThisNamespace = sources.find(({ targetNamespace }) => targetNamespace === namespace);
  const forAnyNamespace = sources.find(({ targetNamespace }) => targetNamespace === '');
  return forThisNamespace ?? forAnyNamespace;
}
