// Validates well-known Pod annotations: mirror Pod, deletion cost, and the legacy seccomp and
// AppArmor annotations, which must agree with the fields that replaced them.
import { ownValue } from '../../../apimachinery/json/json.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { type Fact, facts, type Rule } from '../../validation/validators.js';
import { asText, child, text, textMap } from '../../validation/field-accessors.js';
import type { Place } from '../../validation/validation-context.js';
import { format, textThat } from '../../validation/value-validators.js';
import { descendingPath } from './paths.js';
import { allContainers } from './validation-context.js';
import { namedContainers } from './spec.js';

export const mirrorAnnotation = 'kubernetes.io/config.mirror';
/** Returns true for a mirror Pod, which represents a kubelet's static Pod in the API. */
export const isMirror = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
  Object.hasOwn(annotations, mirrorAnnotation);
const deletionCost = 'controller.kubernetes.io/pod-deletion-cost';
export const seccompPod = 'seccomp.security.alpha.kubernetes.io/pod';
export const seccompContainer = 'container.seccomp.security.alpha.kubernetes.io/';
export const appArmorPrefix = 'container.apparmor.security.beta.kubernetes.io/';
export const localhost = 'localhost/';

/** Like kube-apiserver, rejects non-canonical forms such as "+1" and "01". */
const int32 = textThat(
  (text) => /^(?:0|-?[1-9]\d{0,9})$/.test(text) && Number(text) === (Number(text) | 0),
  'must be a 32bit integer',
);

const seccomp: Fact = (value, at) => {
  const profile = asText(value);
  if (['runtime/default', 'docker/default', 'unconfined'].includes(profile)) return;
  if (profile.startsWith(localhost)) descendingPath(profile.slice(localhost.length), at);
  else at.invalid('', profile, 'must be a valid seccomp profile');
};

const appArmor = format((profile) =>
  ['', 'runtime/default', 'unconfined'].includes(profile) || profile.startsWith(localhost)
    ? []
    : [`invalid AppArmor profile name: ${JSON.stringify(profile)}`],
);

/** Validates the annotations of a Pod or Pod template. Errors are reported under `path`. */
export const podAnnotations =
  (shownAt: string): Rule =>
  (pod, at) => {
    const spec = child(pod, 'spec') ?? {};
    let names: ReadonlySet<string> | undefined;
    for (const [key, value] of Object.entries(textMap(pod, 'metadata', 'annotations'))) {
      const field = `${shownAt}[${key}]`;
      if (key === mirrorAnnotation && text(spec, 'nodeName') === '')
        at.invalid(field, value, 'must set spec.nodeName if mirror pod annotation is set');
      else if (key === deletionCost) at.check(field, value, int32);
      else if (key === seccompPod || key.startsWith(seccompContainer))
        at.check(`${shownAt}.${key}`, value, seccomp);
      else if (key.startsWith(appArmorPrefix)) {
        const name = key.slice(appArmorPrefix.length);
        names ??= new Set(
          namedContainers(spec, '').map(({ container }) => text(container, 'name')),
        );
        if (!names.has(name)) at.invalid(field, name, 'container not found');
        at.check(field, value, appArmor);
      }
    }
  };

interface Annotated {
  readonly annotations: Readonly<Record<string, string>>;
  /** The Pod-level profile, which applies to containers without their own. */
  readonly appArmorProfile: JsonObject | undefined;
}

const annotatedContainers = facts<Annotated>(
  allContainers(
    facts((container, at) => {
      const { annotations, appArmorProfile } = at.scope;
      const name = text(container, 'name');
      const own = child(container, 'securityContext');
      const armor = child(own, 'appArmorProfile') ?? appArmorProfile;
      compare('seccomp', annotations[seccompContainer + name], child(own, 'seccompProfile'), at);
      compare('apparmor', annotations[appArmorPrefix + name], armor, at);
    }),
  ),
);

/** Requires a legacy annotation to match its field if both are set. Checked only on create. */
export const annotationsMatchFields: Rule = (pod, at) => {
  const annotations = textMap(pod, 'metadata', 'annotations');
  if (Object.keys(annotations).length === 0) return;
  const context = child(pod, 'spec', 'securityContext');
  const spec = at.with({ annotations, appArmorProfile: child(context, 'appArmorProfile') });
  spec.check('spec', pod['spec'], (value, here) => {
    compare('seccomp', annotations[seccompPod], child(context, 'seccompProfile'), here);
    annotatedContainers(value, here);
  });
};

const shownAs = {
  seccomp: 'securityContext.seccompProfile',
  apparmor: 'securityContext.appArmorProfile',
};
const meaning: Readonly<Record<string, readonly string[]>> = {
  Unconfined: ['unconfined'],
  RuntimeDefault: ['runtime/default', 'docker/default'],
};

function compare(
  what: keyof typeof shownAs,
  annotation: string | undefined,
  profile: JsonObject | undefined,
  at: Place,
): void {
  if (annotation === undefined || profile === undefined) return;
  const type = text(profile, 'type');
  const isLocal = type === 'Localhost';
  const isSame = isLocal
    ? annotation.startsWith(localhost)
    : (ownValue(meaning, type)?.includes(annotation) ?? true);
  if (!isSame)
    at.forbidden(`${shownAs[what]}.type`, `${what} type in annotation and field must match`);
  else if (isLocal && annotation !== localhost + text(profile, 'localhostProfile'))
    at.forbidden(
      `${shownAs[what]}.localhostProfile`,
      `${what} profile in annotation and field must match`,
    );
}
