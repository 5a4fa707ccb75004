// Validates that a workload's selector is not empty and matches the labels of its Pod template.
import { labelSelectorFrom } from '../../apimachinery/selectors/label-selector.ts';
import type { ObjectValidator } from './validators.ts';
import { getObject, isEmpty, getStringMap } from '../../apimachinery/field-accessors.ts';
import { labelSelector } from './value-validators.ts';

/** `kind` is spelled as in kube-apiserver's error message, such as `daemonset`. */
export const selectsTemplate =
  (kind: string): ObjectValidator =>
  (spec, ctx) => {
    const selector = getObject(spec, 'selector');
    if (selector === undefined) {
      // A missing selector matches nothing, so it does not match the template either. For a
      // DaemonSet, kube-apiserver reports only the mismatch.
      if (kind !== 'daemonset') ctx.required('selector');
      checkSelectorMatchesTemplate(spec, ctx);
      return;
    }
    const before = ctx.errors.length;
    ctx.check('selector', selector, labelSelector);
    if (isEmpty(selector['matchLabels']) && isEmpty(selector['matchExpressions']))
      ctx.invalid('selector', selector, `empty selector is invalid for ${kind}`, {
        origin: 'incomplete',
      });
    else if (ctx.errors.length === before) checkSelectorMatchesTemplate(spec, ctx);
    else if (kind !== 'daemonset')
      ctx.invalid('selector', selector, kind === 'statefulset' ? '' : 'invalid label selector', {
        origin: 'summary',
      });
  };

export const checkSelectorMatchesTemplate: ObjectValidator = (spec, ctx) => {
  const labels = getStringMap(spec, 'template', 'metadata', 'labels');
  if (labelSelectorFrom(getObject(spec, 'selector')).matches(labels)) return;
  const reportedLabels = Object.keys(labels).length === 0 ? null : { ...labels };
  ctx.invalid(
    'template.metadata.labels',
    reportedLabels,
    '`selector` does not match template `labels`',
    { origin: 'selector' },
  );
};
