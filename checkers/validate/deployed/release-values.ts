// Checks that the Helm values of a Flux HelmRelease or an Argo CD Application can be read. That
// needs no chart, so it also covers a release whose chart is remote and is not rendered. It finds:
// - in `valuesFrom`, a key that the ConfigMap or the Secret lacks, or a text that Flux cannot parse
// - in `helm.valueFiles`, a file such as `$values/prod.yaml` that is missing or is not valid YAML
// - in `helm.values`, a text that is not valid YAML
//
// The results are diagnostics with a file and a line. A run on a few files checks only what those
// files can affect, which `provenance.isAffected` decides.
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStrings,
  isSet,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';
import { Locator } from '../../../client/diagnostics/locator.ts';
import { explainSyntax } from '../../../client/diagnostics/syntax.ts';
import {
  hasPlaceholder,
  type FieldPath,
  type Problem,
} from '../../../client/diagnostics/problem.ts';
import { quote } from '../../../client/diagnostics/wording.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { resolveValuesFile, sourcesOf } from '../../repository/argo/argo-application.ts';
import { parseFields, readText, type SourceField } from '../../repository/files/source-files.ts';
import { targetOf } from '../../repository/flux/flux-references.ts';
import { InvalidValues, readValues } from '../../repository/flux/flux-values.ts';
import type { Delivery, DeliveryContext } from '../../repository/model/delivery.ts';
import {
  NotRendered,
  Pinned,
  RemoteSource,
  Suspended,
  type LikelyMistake,
} from '../../repository/model/not-rendered.ts';
import { suggest } from '../../suggest-name.ts';
import type { ChartChecksDeps } from '../charts/chart-checks.ts';
import { withFact, type WithFacts } from '../findings/facts.ts';
import { readInline } from '../kustomize/edits.ts';
import { findText } from './provenance.ts';

type ValuesDeps = Pick<ChartChecksDeps, 'provenance' | 'selected'>;

/** One source of an Argo CD Application. */
interface ApplicationSource {
  readonly application: KubeObject;
  readonly source: JsonObject;
  /** The path of the source's field `helm`, such as `spec.sources[0].helm`. */
  readonly helmPath: FieldPath;
}

/**
 * Returns the mistakes in the values of a HelmRelease or an Application. Rendering a chart already
 * reports the mistakes in `valuesFrom` and `valueFiles`, so those fields are checked here only if
 * the chart was not rendered. The delivery then has `omissions`, which give the reasons.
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
  // The chart is remote, or is taken from a Git tag or commit (`Pinned`).
  const lacksChart = omissions.some(
    (it) => it.needsDownload || it instanceof RemoteSource || it instanceof Pinned,
  );
  return sourcesOf(manifest).flatMap((source, index) => {
    const helmPath = isSet(manifest, 'spec', 'sources')
      ? ['spec', 'sources', index, 'helm']
      : ['spec', 'source', 'helm'];
    const applicationSource = { application: manifest, source, helmPath };
    return [
      ...(lacksChart ? checkValueFiles(applicationSource, context, deps) : []),
      ...checkInlineValues(applicationSource, deps),
    ];
  });
}

/** Checks that Flux can read each entry of a HelmRelease's `valuesFrom`. */
function checkValuesFrom(
  release: KubeObject,
  context: DeliveryContext,
  deps: ValuesDeps,
): Diagnostic[] {
  const { provenance } = deps;
  if (!provenance.isAffected(release)) return [];
  return getObjects(release, 'spec', 'valuesFrom').flatMap((reference, index) => {
    const target = context.manifests.findManifest(targetOf(reference, release));
    const keys = ['data', 'stringData'].flatMap((it) => Object.keys(getObject(target, it) ?? {}));
    // The ConfigMap or the Secret is either missing, which references.ts reports, or empty, in
    // which case a controller may fill it in later.
    if (keys.length === 0) return [];
    const path = ['spec', 'valuesFrom', index, 'valuesKey' in reference ? 'valuesKey' : 'name'];
    const placeAtEntry = (mistake: Omit<Problem, 'path'>): Diagnostic =>
      provenance.place(release, path, {
        ...mistake,
        // The finding is only a warning if no rendered delivery applies the release. An unknown
        // patch or variable may then still change the data.
        ...(!provenance.isDelivered(release) && { facts: ['may-be-supplied'] }),
      });
    try {
      // The entry is read alone, so that an error certainly belongs to it.
      readValues({ ...release, spec: { valuesFrom: [reference] } }, context);
      return [];
    } catch (error) {
      const message = errorMessage(error);
      if (error instanceof InvalidValues) {
        const [syntaxError] = listSyntaxErrors(provenance.findValuesText(release, reference), deps);
        return syntaxError ?? placeAtEntry({ code: 'build-failed', message });
      }
      if (!(error instanceof NotRendered)) throw error;
      // `mistake` is set if the key is missing, and not if the data is only encrypted. A
      // missing key is not reported if its name has a variable, such as `${ENV}.yaml`.
      if (error.mistake === undefined || hasPlaceholder(message)) return [];
      const hint = suggest(getString(reference, 'valuesKey'), keys, 'it has').replace(/^; /, '');
      return withFact(placeAtEntry({ code: 'missing-reference', message, hint }), 'refers-to-key');
    }
  });
}

/**
 * Captures `values` in `$values/prod.yaml`, which names a file in the Application's source that has
 * `ref: values`. Other entries of `valueFiles` cannot be checked, because they name a file of the
 * unavailable chart, or have a variable such as `$ARGOCD_APP_NAME`.
 */
const fileInOtherSource = /^\$(?!ARGOCD_)([\w-]+)\/[^$]*$/;

/** Checks that each entry of `valueFiles` such as `$values/prod.yaml` exists and is valid YAML. */
function checkValueFiles(
  { application, source, helmPath }: ApplicationSource,
  context: DeliveryContext,
  deps: ValuesDeps,
): Diagnostic[] {
  const { provenance, selected } = deps;
  const { root, kustomizations } = context.repository;
  const isAffected = provenance.isAffected(application);
  const isOptional = getBool(source, 'helm', 'ignoreMissingValueFiles');
  const definedRefs = sourcesOf(application).flatMap((it) => getString(it, 'ref') || []);
  return getStrings(source, 'helm', 'valueFiles').flatMap((entry, index) => {
    const placeAtEntry = (mistake: Omit<Problem, 'path'>): Diagnostic[] =>
      isAffected
        ? [provenance.place(application, [...helmPath, 'valueFiles', index], mistake)]
        : [];
    const ref = fileInOtherSource.exec(entry)?.[1];
    if (ref === undefined) return [];
    if (!definedRefs.includes(ref)) {
      const message = `no source has the ref ${quote(ref)}`;
      const hint = suggest(ref, definedRefs, 'there is').replace(/^; /, '') || undefined;
      return placeAtEntry({ code: 'missing-reference', message, hint });
    }
    try {
      // `chart` matters only for entries without a `$ref`, so any directory will do. `confine`
      // throws if the file is outside the repository.
      const file = context.repository.confine(
        resolveValuesFile(entry, { chart: root, root, isOptional }, application, context),
      );
      const isEncryptedByGitCrypt = readText(file).startsWith('\0GITCRYPT');
      return !isEncryptedByGitCrypt && (isAffected || selected.has(file))
        ? listSyntaxErrors(kustomizations.sources.documentsOf(file), deps)
        : [];
    } catch (error) {
      if (!(error instanceof NotRendered)) throw error;
      // `mistake` is set if the file is missing. Otherwise, the file cannot be read here, as when
      // it is in another repository.
      return error.mistake === undefined ? [] : placeAtEntry(describeMissingPath(error.mistake));
    }
  });
}

/** Checks that the text in `helm.values` is valid YAML. */
function checkInlineValues(
  { application, source, helmPath }: ApplicationSource,
  deps: ValuesDeps,
): Diagnostic[] {
  const { provenance } = deps;
  // Argo CD ignores `values` if `valuesObject` is set.
  if (isSet(source, 'helm', 'valuesObject') || !provenance.isAffected(application)) return [];
  const text = getString(source, 'helm', 'values');
  const error = parseFields('', text)[0]?.document.error;
  if (error === undefined) return [];
  const path = [...helmPath, 'values'];
  const writtenText = provenance.find(application, path);
  const [syntaxError] = listSyntaxErrors(
    writtenText === undefined ? [] : readInline(writtenText),
    deps,
  );
  const mistake = { code: 'syntax', message: 'helm.values is not valid YAML' } as const;
  const diagnostic = syntaxError ?? provenance.place(application, path, mistake);
  // If a chart has rendered the Application, the diagnostic has no line. The chart's template is
  // then searched for the text of the faulty line.
  const faultyLine = text.split('\n')[error.line - 1] ?? '';
  const range = diagnostic.range ?? findText(provenance.fileOf(application), faultyLine.trim());
  return [{ ...diagnostic, range }];
}

/**
 * Returns the syntax errors in the first of the documents. Any value may be a credential, so the
 * diagnostics hide the values in their excerpts, and have no fixes.
 */
const listSyntaxErrors = (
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

/**
 * Returns the problem for a path that a Flux or Argo CD object names, but that the repository
 * lacks. Unless the object's source is certainly this repository, the problem is only a warning.
 */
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
