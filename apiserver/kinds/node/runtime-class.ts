// Strategy for RuntimeClass, which specifies a container runtime handler and its Pod overhead.
import { stringifyJson } from '../../apimachinery/json/json.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { resourceLimits } from '../core/pod/resources.ts';
import { toleration } from '../core/pod/scheduling.ts';
import {
  createValidator,
  type FieldValidator,
  objectValidator,
  isRepeated,
  eachItem,
  fromRelease,
  reportAs,
  declaredImmutable,
  createUpdateValidator,
  mustBeNonEmpty,
} from '../validation/validators.ts';
import { getStringMap } from '../../apimachinery/field-accessors.ts';
import { nodeLabelDeprecation } from '../validation/deprecation-warnings.ts';
import { dnsLabel, labels } from '../validation/value-validators.ts';
import { declaredLabel } from '../validation/declared-formats.ts';

/** Rejects a toleration that is identical to an earlier one in the list. */
const uniqueToleration: FieldValidator = (toleration, ctx) => {
  if (isRepeated(stringifyJson(toleration ?? null), ctx)) ctx.duplicate('', toleration ?? null);
};

const runtime = objectValidator({
  handler: fromRelease(36, mustBeNonEmpty(declaredLabel), dnsLabel),
  overhead: objectValidator((overhead, ctx) => {
    resourceLimits(overhead['podFixed'], ctx);
  }),
  scheduling: {
    nodeSelector: labels,
    tolerations: [
      fromRelease(
        35,
        eachItem(toleration),
        reportAs('tolerations.tolerations', eachItem(toleration)),
      ),
      eachItem(uniqueToleration),
    ],
  },
});

export const runtimeClass: Kind = {
  columns: withNameAndAge(column('Handler', 'Runtime configuration to use.', 'handler')),

  validate: createValidator(runtime),
  validateUpdate: createUpdateValidator(declaredImmutable('handler')),
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  warnings: (runtimeClass) =>
    Object.keys(getStringMap(runtimeClass, 'scheduling', 'nodeSelector')).flatMap((label) => {
      const deprecation = nodeLabelDeprecation(label);
      return deprecation === undefined ? [] : [`scheduling.nodeSelector: ${deprecation}`];
    }),
  checksFinalizerNamesOn: [],
};
