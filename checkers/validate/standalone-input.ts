// Decides how to check a selected file that no kustomization includes. This is step 4 of
// collect-inputs.ts.
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import type { Deployed } from './deployed/deployed.ts';
import type { Host } from './host.ts';
import { fileInput, skippedInput, unrenderedDeliveryReason, type Input } from './input.ts';
import {
  createCompletingDeliveryFinder,
  findDeliveryEdits,
  listDeliveredNames,
  toFileOptions,
} from './kustomize/delivery-edits.ts';
import type { Selection } from './kustomize/select-trees.ts';
import { toCandidate } from './kustomize/target.ts';
import type { SurveyedRepository } from './survey.ts';

export interface SelectedFile {
  /** The path as the search has found it, which the report shows. */
  readonly name: string;
  /** The real path, by which builds and renderings identify the file. */
  readonly key: string;
}

interface StandaloneContext {
  readonly repositories: readonly SurveyedRepository[];
  readonly deployed: readonly Deployed[];
  readonly selection: Selection;
  readonly host: Host;
  readonly isWithoutPrograms: boolean;
}

/**
 * Returns the input for a file that no kustomization lists. The templates and values of a rendered
 * chart get none, because Helm's output is checked instead.
 */
export function createStandaloneInput(
  { name, key }: SelectedFile,
  context: StandaloneContext,
): Input | undefined {
  const { repositories, deployed, isWithoutPrograms } = context;
  const { unlistedPatches, unlistedFluxFiles } = context.selection;
  const { sources, roles } = context.host;
  const unsavedText = sources.unsavedTexts.get(key);
  const isRendered = (): boolean => deployed.some((it) => it.hasRendered(key));
  const completeInput = (): Input => fileInput(name, {}, unsavedText);
  const patchInput = (incompleteReason: string): Input => ({
    ...fileInput(name, { completeness: 'patch' }, unsavedText),
    incompleteReason,
  });

  switch (roles.of(name)) {
    case 'chart-template':
      return isRendered() ? undefined : skippedInput(name, 'chart-template');
    case 'chart-values':
      return isRendered() ? undefined : skippedInput(name, 'other');
    case 'other':
      return skippedInput(name, 'other');
    case 'chart-crd':
      // Helm writes no last-applied annotation, so this fact lifts kubectl's limit on the size.
      return { ...completeInput(), facts: ['installed-by-helm'] };
    case 'chart-data':
      return patchInput('a template of its chart reads this file');
    case 'patch':
      return patchInput('this file is a patch for kubeadm');
    case 'manifest':
      break;
  }
  if (unlistedPatches.has(key))
    return { ...patchInput('no kustomization uses this patch'), facts: ['unused-patch'] };
  // Without programs, the deliveries are not rendered, so the effect of their patches is estimated.
  // An unlisted Flux file needs no estimate, because its missing fields are only warnings.
  if (isWithoutPrograms && !unlistedFluxFiles.has(key)) {
    const [edits] = repositories.flatMap((it) => findDeliveryEdits(key, it, sources) ?? []);
    if (edits !== undefined)
      return {
        ...fileInput(name, toFileOptions(edits, key), unsavedText),
        listBuiltNames: (written) => listDeliveredNames(written, edits),
      };
  }
  // A file that a delivery has rendered must be complete, even if it is an unlisted Flux file. In
  // the other unlisted Flux files, the fact turns missing fields into warnings.
  if (isRendered()) return completeInput();
  if (unlistedFluxFiles.has(key)) return { ...completeInput(), facts: ['unlisted-flux-file'] };
  return createInputIfPatchedByDelivery({ name, key }, context) ?? completeInput();
}

/**
 * Allows an object to lack fields that an unrendered delivery may add. For example, a Flux
 * Kustomization may patch in a Deployment's `image`. Returns undefined if no such delivery can
 * complete any object of the file.
 */
function createInputIfPatchedByDelivery(
  { name, key }: SelectedFile,
  { repositories, deployed, host: { sources } }: StandaloneContext,
): Input | undefined {
  const [finder] = repositories.flatMap(
    (it) => createCompletingDeliveryFinder(key, it, sources, deployed) ?? [],
  );
  if (finder === undefined) return undefined;
  const findCompletingDelivery = (value: Json | undefined): string | undefined =>
    isJsonObject(value) ? finder(toCandidate(value, { file: key, value })) : undefined;
  const [completingDelivery] = sources
    .objectsOf(key)
    .flatMap(({ value }) => findCompletingDelivery(value) ?? []);
  if (completingDelivery === undefined) return undefined;
  const isComplete = (object: JsonObject): boolean => findCompletingDelivery(object) === undefined;
  return {
    ...fileInput(name, { completeness: 'partial', isComplete }, sources.unsavedTexts.get(key)),
    completingDelivery,
    incompleteReason: unrenderedDeliveryReason,
  };
}
