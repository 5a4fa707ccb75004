// Strategy for RuntimeClass, which specifies a container runtime handler and its Pod overhead.
import { stringifyJson } from '../../apimachinery/json/json.js';
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { resourceLimits } from '../core/pod/resources.js';
import { toleration } from '../core/pod/scheduling.js';
import { defaults } from '../validation/defaults.js';
import {
  against,
  all,
  type Fact,
  facts,
  immutable,
  isRepeated,
  list,
} from '../validation/validators.js';
import { textMap } from '../validation/field-accessors.js';
import { whyRenamed } from '../validation/deprecation-warnings.js';
import { canonicalAmounts } from '../validation/quantities.js';
import { dnsLabel, labels } from '../validation/value-validators.js';

/** Rejects a toleration that is identical to an earlier one in the list. */
const differs: Fact = (toleration, at) => {
  if (isRepeated(stringifyJson(toleration ?? null), at)) at.duplicate('', toleration ?? null);
};

const runtime = facts({
  handler: dnsLabel,
  overhead: facts((overhead, at) => {
    resourceLimits(overhead['podFixed'], at);
  }),
  scheduling: { nodeSelector: labels, tolerations: list(all(toleration, differs)) },
});

export const runtimeClass: Kind = {
  columns: withNameAndAge(column('Handler', 'Runtime configuration to use.', 'handler')),

  applyDefaults: defaults({ overhead: defaults({ podFixed: canonicalAmounts }) }),
  validate: against(runtime),
  validateUpdate: immutable('handler'),
  allowCreateOnUpdate: true,
  allowUnconditionalUpdate: false,
  warnings: (runtimeClass) =>
    Object.keys(textMap(runtimeClass, 'scheduling', 'nodeSelector')).flatMap((label) => {
      const why = whyRenamed(label);
      return why === undefined ? [] : [`scheduling.nodeSelector: ${why}`];
    }),
};
