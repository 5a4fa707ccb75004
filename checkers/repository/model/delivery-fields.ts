// The fields of each kind of delivery. They stand in for its CRD, which most repositories lack.
import { expandPaths, type FieldTable } from './spec-fields.ts';

export const fluxKustomizationFields: FieldTable = {
  honored: `commonMetadata.{annotations,labels} components decryption deletionPolicy
    dependsOn.{name,namespace} force healthChecks ignoreMissingComponents
    images.{digest,name,newName,newTag} kubeConfig namePrefix nameSuffix patches.{patch,target} path
    postBuild.{substitute,substituteStrategy} postBuild.substituteFrom.{kind,name,optional} prune
    sourceRef.{apiVersion,kind,name,namespace} suspend targetNamespace wait`,
  withoutEffect: 'interval retryInterval',
  notChecked: 'dependsOn.readyExpr healthCheckExprs serviceAccountName timeout',
  required: 'interval prune sourceRef',
  durations: 'interval retryInterval timeout',
};

export const helmReleaseFields: FieldTable = {
  honored: `chart.spec.{chart,ignoreMissingValuesFiles,reconcileStrategy,valuesFiles,version}
    chart.spec.sourceRef.{apiVersion,kind,name,namespace}
    chartRef.{apiVersion,kind,name,namespace} commonMetadata.{annotations,labels}
    dependsOn.{name,namespace} kubeConfig postRenderers.kustomize.{images,patches} releaseName
    storageNamespace suspend targetNamespace values valuesFrom.{kind,name,optional,targetPath,valuesKey}
    install.{crds,createNamespace,disableHooks,disableOpenAPIValidation,disableSchemaValidation}
    install.{disableTakeOwnership,disableWait,disableWaitForJobs,serverSideApply,skipCRDs}
    upgrade.{crds,disableHooks,disableOpenAPIValidation,disableSchemaValidation,disableTakeOwnership}
    upgrade.{disableWait,disableWaitForJobs,force,preserveValues,serverSideApply}
    uninstall.{deletionPropagation,disableHooks} postRenderStrategy upgrade.chartNameChangeStrategy
    valuesFrom.literal`,
  // Remediation after a failure does not matter, because the failure is reported.
  withoutEffect: `chart.metadata chart.spec.interval interval maxHistory persistentClient rollback
    install.{remediation,replace,strategy} upgrade.{cleanupOnFail,remediation,strategy}
    uninstall.{disableWait,keepHistory}`,
  notChecked: `chart.spec.verify dependsOn.readyExpr driftDetection healthCheckExprs serviceAccountName
    test timeout install.timeout upgrade.timeout uninstall.timeout waitStrategy chart.spec.valuesFile`,
  required: 'interval',
  durations: 'interval timeout',
};

/** A source with an option that cannot be reproduced is not rendered, so none is silently dropped. */
const argoSourceFields = expandPaths(`chart name path plugin ref repoURL targetRevision
  directory.{exclude,include,jsonnet,recurse} helm.parameters.{forceString,name,value}
  helm.{apiVersions,fileParameters,ignoreMissingValueFiles,kubeVersion,namespace,passCredentials}
  helm.{releaseName,skipCrds,skipSchemaValidation,skipTests,valueFiles,values,valuesObject,version}
  kustomize.{apiVersions,commonAnnotations,commonAnnotationsEnvsubst,commonLabels,components}
  kustomize.{forceCommonAnnotations,forceCommonLabels,ignoreMissingComponents,images,kubeVersion}
  kustomize.{labelIncludeTemplates,labelWithoutSelector,namePrefix,nameSuffix,namespace,patches}
  kustomize.{replicas,version}`).join();

export const applicationFields: FieldTable = {
  honored: `destination.{name,namespace,server} source.{${argoSourceFields}} sources.{${argoSourceFields}}
    syncPolicy.automated.{allowEmpty,enabled,prune} syncPolicy.syncOptions`,
  withoutEffect: 'info revisionHistoryLimit syncPolicy.automated.selfHeal syncPolicy.retry',
  notChecked: 'ignoreDifferences project sourceHydrator syncPolicy.managedNamespaceMetadata',
};

/** Matches the dotted path of each reference in a Kustomization or a HelmRelease. */
export const referenceField =
  /^spec\.(?:(?:chart\.spec\.)?sourceRef|chartRef|(?:dependsOn|valuesFrom|postBuild\.substituteFrom)\.\d+)$/;
