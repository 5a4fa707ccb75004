// Validates well-known Pod annotations: mirror Pod, deletion cost, and the legacy seccomp and
// AppArmor annotations, which must agree with the fields that replaced them.
import { ownValue } from '../../../apimachinery/json/json.ts';
import {
  stringOrEmpty,
  type JsonObject,
  type KubeObject,
} from '../../../apimachinery/kube-object.ts';
import {
  type FieldValidator,
  objectValidator,
  type ObjectValidator,
} from '../../validation/validators.ts';
import { getObject, getString, getStringMap } from '../../../apimachinery/field-accessors.ts';
import type { ValidationContext } from '../../validation/validation-context.ts';
import { stringFormat, stringWhere } from '../../validation/value-validators.ts';
import { descendingPath } from './paths.ts';
import { allContainers } from './validation-context.ts';
import { containersWithPaths } from './spec.ts';

export const mirrorAnnotation = 'kubernetes.io/config.mirror';
/** Returns true for a mirror Pod, which represents a kubelet's static Pod in the API. */
export const isMirrorPod = ({ metadata: { annotations = {} } }: KubeObject): boolean =>
  Object.hasOwn(annotations, mirrorAnnotation);
const deletionCost = 'controller.kubernetes.io/pod-deletion-cost';
export const seccompPodAnnotation = 'seccomp.security.alpha.kubernetes.io/pod';
export const seccompContainerPrefix = 'container.seccomp.security.alpha.kubernetes.io/';
export const appArmorPrefix = 'container.apparmor.security.beta.kubernetes.io/';
export const localhostProfilePrefix = 'localhost/';

/** Returns true if the Pod or template has a legacy seccomp or AppArmor annotation. */
export function hasProfileAnnotation(pod: JsonObject): boolean {
  for (const key in getObject(pod, 'metadata', 'annotations'))
    if (profileAnnotation.test(key)) return true;
  return false;
}
const profileAnnotation = /^(?:container\.)?(?:seccomp|apparmor)\./;

/** Like kube-apiserver, rejects "+1" and "01", but accepts "-01". */
const int32 = stringWhere(
  (text) => /^(?:0|-\d+|[1-9]\d*)$/.test(text) && Number(text) === (Number(text) | 0),
  'must be a 32bit integer',
);

const seccomp: FieldValidator = (value, ctx) => {
  const profile = stringOrEmpty(value);
  if (['runtime/default', 'docker/default', 'unconfined'].includes(profile)) return;
  if (profile.startsWith(localhostProfilePrefix))
    descendingPath(profile.slice(localhostProfilePrefix.length), ctx);
  else ctx.invalid('', profile, 'must be a valid seccomp profile');
};

const appArmor = stringFormat((profile) =>
  ['', 'runtime/default', 'unconfined'].includes(profile) ||
  profile.startsWith(localhostProfilePrefix)
    ? []
    : [`invalid AppArmor profile name: ${JSON.stringify(profile)}`],
);

/** Validates the annotations of a Pod or Pod template. Errors are reported under `path`. */
export const podAnnotations =
  (path: string): ObjectValidator =>
  (pod, ctx) => {
    const spec = getObject(pod, 'spec') ?? {};
    let names: ReadonlySet<string> | undefined;
    for (const [key, value] of Object.entries(getStringMap(pod, 'metadata', 'annotations'))) {
      const field = `${path}[${key}]`;
      if (key === mirrorAnnotation && getString(spec, 'nodeName') === '')
        ctx.invalid(field, value, 'must set spec.nodeName if mirror pod annotation is set');
      else if (key === deletionCost) ctx.check(field, value, int32);
      else if (key === seccompPodAnnotation || key.startsWith(seccompContainerPrefix))
        ctx.check(`${path}.${key}`, value, seccomp);
      else if (key.startsWith(appArmorPrefix)) {
        const name = key.slice(appArmorPrefix.length);
        names ??= new Set(
          containersWithPaths(spec, '').map(({ container }) => getString(container, 'name')),
        );
        if (!names.has(name))
          ctx.invalid(field, name, 'container not found', { reads: ['spec.containers'] });
        ctx.check(field, value, appArmor);
      }
    }
  };

interface AnnotationScope {
  readonly annotations: Readonly<Record<string, string>>;
  /** The Pod-level profile, which applies to containers without their own. */
  readonly appArmorProfile: JsonObject | undefined;
}

const annotatedContainers = objectValidator<AnnotationScope>(
  allContainers(
    objectValidator((container, ctx) => {
      const { annotations, appArmorProfile } = ctx.scope;
      const name = getString(container, 'name');
      const securityContext = getObject(container, 'securityContext');
      const profile = getObject(securityContext, 'appArmorProfile') ?? appArmorProfile;
      checkProfileMatches(
        'seccomp',
        annotations[seccompContainerPrefix + name],
        getObject(securityContext, 'seccompProfile'),
        ctx,
      );
      checkProfileMatches('apparmor', annotations[appArmorPrefix + name], profile, ctx);
    }),
  ),
);

/** Requires a legacy annotation to match its field if both are set. Checked only on create. */
export const annotationsMatchFields: ObjectValidator = (pod, ctx) => {
  if (!hasProfileAnnotation(pod)) return;
  const annotations = getStringMap(pod, 'metadata', 'annotations');
  const context = getObject(pod, 'spec', 'securityContext');
  const spec = ctx.withScope({
    annotations,
    appArmorProfile: getObject(context, 'appArmorProfile'),
  });
  spec.check('spec', pod['spec'], (value, specContext) => {
    checkProfileMatches(
      'seccomp',
      annotations[seccompPodAnnotation],
      getObject(context, 'seccompProfile'),
      specContext,
    );
    annotatedContainers(value, specContext);
  });
};

const profileFieldPaths = {
  seccomp: 'securityContext.seccompProfile',
  apparmor: 'securityContext.appArmorProfile',
};
const annotationValuesByType: Readonly<Record<string, readonly string[]>> = {
  Unconfined: ['unconfined'],
  RuntimeDefault: ['runtime/default', 'docker/default'],
};

function checkProfileMatches(
  feature: keyof typeof profileFieldPaths,
  annotation: string | undefined,
  profile: JsonObject | undefined,
  ctx: ValidationContext,
): void {
  if (annotation === undefined || profile === undefined) return;
  const type = getString(profile, 'type');
  const isLocal = type === 'Localhost';
  const isSame = isLocal
    ? annotation.startsWith(localhostProfilePrefix)
    : (ownValue(annotationValuesByType, type)?.includes(annotation) ?? true);
  if (!isSame)
    ctx.forbidden(
      `${profileFieldPaths[feature]}.type`,
      `${feature} type in annotation and field must match`,
    );
  else if (
    isLocal &&
    annotation !== localhostProfilePrefix + getString(profile, 'localhostProfile')
  )
    ctx.forbidden(
      `${profileFieldPaths[feature]}.localhostProfile`,
      `${feature} profile in annotation and field must match`,
    );
}
