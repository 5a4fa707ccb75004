// Checks that the values of a release can be read. That needs no chart, so it covers remote ones too.
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';
import { Locator } from '../../../client/diagnostics/locator.js';
import { explainSyntax } from '../../../client/diagnostics/syntax.js';
import {
  hasPlaceholder,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.js';
import { quote } from '../../../client/diagnostics/wording.js';
import { errorMessage } from '../../../runtime/error-message.js';
import { resolveValuesFile, sourcesOf } from '../../repository/argo/argo-application.js';
import { parseFields, readText, type SourceField } from '../../repository/files/source-files.js';
import { targetOf } from '../../repository/flux/flux-sources.js';
import { InvalidValues, readValues } from '../../repository/flux/flux-values.js';
import type { Delivery, DeliveryContext } from '../../repository/model/delivery.js';
import {
  NotRendered,
  Pinned,
  RemoteSource,
  Suspended,
  type LikelyMistake,
} from '../../repository/model/not-rendered.js';
import { suggest } from '../../suggest-name.js';
import type { ChartChecksDeps } from '../charts/chart-checks.js';
import { withFact, type WithFacts } from '../findings/facts.js';
import { readInline } from '../kustomize/edits.js';
import { findText } from './provenance.js';

/**
 * Returns the mistakes in the values of a HelmRelease or an Application, unless its rendering
 * reports them.
 */
export function checkValues(
  { manifest, omissions = [] }: Delivery,
  context: DeliveryContext,
  deps: ValuesDeps,
): Diagnostic[] {
  if (omissions.some((it) => it instanceof Suspended)) return [];
  if (manifest.kind === 'HelmRelease' && omissions.length > 0)
    return checkValuesFrom(manifest, context, deps);
  if (manifest.kind !== 'Application') return [];
  const lacksChart = omissions.some(
    (it) => it.needsDownload || it instanceof RemoteSource || it instanceof Pinned,
  );
  return sourcesOf(manifest).flatMap((source, index) => {
    const parent = isSet(manifest, 'spec', 'sources')
      ? ['spec', 'sources', index]
      : ['spec', 'source'];
    const helm = [...parent, 'helm'];
    const ofFiles = lacksChart ? checkValueFiles(source, helm, manifest, context, deps) : [];
    return [...ofFiles, ...checkInlineValues(source, helm, manifest, deps)];
  });
}

type ValuesDeps = Pick<ChartChecksDeps, 'provenance' | 'selected'>;

/**
 * Returns the syntax errors of a values document. It hides all values, since any may be a
 * credential.
 */
const explainValuesSyntax = (
  documents: readonly SourceField[],
  { selected }: ValuesDeps,
): Diagnostic[] =>
  documents
    .slice(0, 1)
    .flatMap(
      ({ file, document }) =>
        explainSyntax(document, Locator.forSecret(selected.nameOf(file), document)).diagnostics,
    )
    .map((it) => ({ ...it, fixes: undefined }));

function checkValuesFrom(
  release: KubeObject,
  context: DeliveryContext,
  deps: ValuesDeps,
): Diagnostic[] {
  const { provenance } = deps;
  if (!provenance.isAffected(release)) return [];
  return getObjects(release, 'spec', 'valuesFrom').flatMap((reference, index) => {
    const data = context.manifests.findManifest(targetOf(reference, release));
    const keys = ['data', 'stringData'].flatMap((it) => Object.keys(getObject(data, it) ?? {}));
    // references.ts reports a missing object, and a controller may fill in an empty one later.
    if (keys.length === 0) return [];
    const place = (mistake: Omit<Problem, 'path'>): Diagnostic =>
      provenance.place(
        release,
        ['spec', 'valuesFrom', index, 'valuesKey' in reference ? 'valuesKey' : 'name'],
        {
          ...mistake,
          // An unknown overlay or variable may change the data.
          ...(!provenance.isDelivered(release) && { facts: ['may-be-supplied'] }),
        },
      );
    try {
      readValues({ ...release, spec: { valuesFrom: [reference] } }, context);
      return [];
    } catch (error) {
      const message = errorMessage(error);
      if (error instanceof InvalidValues) {
        const [atCause] = explainValuesSyntax(provenance.findValuesText(release, reference), deps);
        return atCause ?? place({ code: 'build-failed', message });
      }
      if (!(error instanceof NotRendered)) throw error;
      if (error.mistake === undefined || hasPlaceholder(message)) return [];
      const hint = suggest(getString(reference, 'valuesKey'), keys, 'it has').replace(/^; /, '');
      return withFact(place({ code: 'missing-reference', message, hint }), 'refers-to-key');
    }
  });
}

/**
 * Checks that each `$ref/path` in an Application's `valueFiles` exists and is valid YAML.
 * @param helm The path of the source's field `helm`.
 */
function checkValueFiles(
  source: JsonObject,
  helm: FieldPath,
  application: KubeObject,
  context: DeliveryContext,
  deps: ValuesDeps,
): Diagnostic[] {
  const { provenance, selected } = deps;
  const { root, kustomizations } = context.repository;
  const isAffected = provenance.isAffected(application);
  const isOptional = getBool(source, 'helm', 'ignoreMissingValueFiles');
  const refs = sourcesOf(application).flatMap((it) => getString(it, 'ref') || []);
  return getStrings(source, 'helm', 'valueFiles').flatMap((name, index) => {
    const place = (mistake: Omit<Problem, 'path'>): Diagnostic[] =>
      isAffected ? [provenance.place(application, [...helm, 'valueFiles', index], mistake)] : [];
    // Only a name such as `$values/prod.yaml` can be checked. Any other is a file of the remote
    // chart, or has a variable of Argo CD.
    const ref = /^\$(?!ARGOCD_)([\w-]+)\/[^$]*$/.exec(name)?.[1];
    if (ref === undefined) return [];
    if (!refs.includes(ref)) {
      const hint = suggest(ref, refs, 'there is').replace(/^; /, '') || undefined;
      return place({
        code: 'missing-reference',
        message: `no source has the ref ${quote(ref)}`,
        hint,
      });
    }
    try {
      const file = context.repository.confine(
        resolveValuesFile(name, { chart: root, root, isOptional }, application, context),
      );
      const isEncrypted = readText(file).startsWith('\0GITCRYPT');
      return !isEncrypted && (isAffected || selected.has(file))
        ? explainValuesSyntax(kustomizations.sources.documentsOf(file), deps)
        : [];
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      return error.mistake === undefined ? [] : place(describeMissingPath(error.mistake));
    }
  });
}

function checkInlineValues(
  source: JsonObject,
  helm: FieldPath,
  application: KubeObject,
  deps: ValuesDeps,
): Diagnostic[] {
  const { provenance } = deps;
  const inline = isSet(source, 'helm', 'valuesObject') ? '' : getString(source, 'helm', 'values');
  const error = provenance.isAffected(application)
    ? parseFields('', inline)[0]?.document.error
    : undefined;
  if (error === undefined) return [];
  const at = provenance.find(application, [...helm, 'values']);
  const [atCause] = explainValuesSyntax(at === undefined ? [] : readInline(at), deps);
  const mistake = { code: 'syntax', message: 'helm.values is not valid YAML' } as const;
  const placed = atCause ?? provenance.place(application, [...helm, 'values'], mistake);
  // An Application from a chart has no positions, so its template is searched for the faulty line.
  const line = inline.split('\n')[error.line - 1] ?? '';
  return [
    { ...placed, range: placed.range ?? findText(provenance.fileOf(application), line.trim()) },
  ];
}

export const describeMissingPath = ({
  message,
  advice = '',
  isCertain = false,
}: LikelyMistake): Omit<Problem, 'path'> & WithFacts => ({
  ...(!isCertain && { facts: ['may-be-supplied'] }),
  code: 'missing-file',
  message,
  hint: advice.replace(/^; /, '') || undefined,
});
