// Builders of Flux and Argo CD objects whose source is the repository of the test.
import { object } from '../objects.ts';

export const url = 'https://git.example.com/team/fleet';
export const withSpec =
  (apiVersion: string, kind: string) =>
  (name: string, spec: object, metadata: object = {}) =>
    object(apiVersion, kind)(name, { spec }, { namespace: 'default', ...metadata });
export const gitRepository = withSpec('source.toolkit.fluxcd.io/v1', 'GitRepository');
export const source = gitRepository('fleet', { url });
export const sourceRef = { kind: 'GitRepository', name: 'fleet' };

export const kustomization = (name: string, spec: object = {}) =>
  withSpec('kustomize.toolkit.fluxcd.io/v1', 'Kustomization')(name, {
    sourceRef,
    path: name,
    targetNamespace: 'default',
    ...spec,
  });

export const helmRelease = (name: string, chart: string, spec: object = {}) =>
  withSpec('helm.toolkit.fluxcd.io/v2', 'HelmRelease')(name, {
    chart: { spec: { chart, sourceRef } },
    ...spec,
  });

export const application = (name: string, fields: object, spec: object = {}, metadata = {}) =>
  withSpec('argoproj.io/v1alpha1', 'Application')(
    name,
    {
      source: { repoURL: url, ...fields },
      destination: { server: 'https://kubernetes.default.svc', namespace: name },
      syncPolicy: { syncOptions: ['CreateNamespace=true'] },
      ...spec,
    },
    metadata,
  );

export const namesOf = ({ objects }, ...kinds: string[]): string[] =>
  objects
    .filter(({ kind }) => kinds.includes(kind))
    .map(({ namespace, name }) => `${namespace}/${name}`)
    .sort();
