// Parses a namespace's Pod Security labels, such as `pod-security.kubernetes.io/enforce=baseline`
// and `pod-security.kubernetes.io/enforce-version=v1.30`, for the enforce, audit and warn modes.
import { invalid, type FieldError } from '../../../apimachinery/validation/field-error.ts';
import { levels, formatStandard, type Level, type Standard } from './levels.ts';

type Labels = Readonly<Record<string, string>>;

export const podSecurityLabelPrefix = 'pod-security.kubernetes.io/';
const modes = ['enforce', 'audit', 'warn'] as const;

export interface Standards {
  /** Pods that violate this standard are rejected. */
  readonly enforce: Standard;
  /** Violations of this standard are recorded in the audit log. */
  readonly audit: Standard;
  /** Violations of this standard are returned to the client as warnings. */
  readonly warn: Standard;
}

const isLevel = (raw: string): raw is Level => levels.some((level) => level === raw);

/** An invalid level counts as `restricted` for enforce, and as `privileged` for audit and warn. */
function parseStandard(labels: Labels, mode: (typeof modes)[number]): Standard {
  const level = labels[podSecurityLabelPrefix + mode] ?? 'privileged';
  const [, minor] =
    /^v1\.(\d+)$/.exec(labels[`${podSecurityLabelPrefix}${mode}-version`] ?? '') ?? [];
  return {
    level: isLevel(level) ? level : mode === 'enforce' ? 'restricted' : 'privileged',
    version: minor === undefined ? undefined : Number(minor),
  };
}

export const isStricter = (a: Standard, b: Standard): boolean =>
  levels.indexOf(a.level) > levels.indexOf(b.level);

/**
 * Resolves the standard of each mode, using `defaults` for absent labels. If a namespace sets
 * enforce but not warn, warn is raised to the enforce level, because workloads such as Deployments
 * are only warned about, never rejected.
 */
export function resolveStandards(namespaceLabels: Labels, defaults: Labels = {}): Standards {
  const labels = { ...defaults, ...namespaceLabels };
  const enforce = parseStandard(labels, 'enforce');
  const audit = parseStandard(labels, 'audit');
  const warn = parseStandard(labels, 'warn');
  const inheritsEnforce =
    namespaceLabels[`${podSecurityLabelPrefix}warn`] === undefined &&
    isLevel(namespaceLabels[`${podSecurityLabelPrefix}enforce`] ?? '') &&
    isStricter(enforce, warn);
  if (!inheritsEnforce) return { enforce, audit, warn };
  const { version } =
    namespaceLabels[`${podSecurityLabelPrefix}warn-version`] === undefined ? enforce : warn;
  return { enforce, audit, warn: { level: enforce.level, version } };
}

/**
 * Summarizes the labels for a message, such as `enforce=baseline:latest, warn=restricted:v1.30`.
 */
export const formatPolicyLabels = (labels: Labels): string =>
  modes
    .map((mode) => [mode, parseStandard(labels, mode)] as const)
    .filter(([, { level }]) => level !== 'privileged')
    .map(([mode, standard]) => `${mode}=${formatStandard(standard)}`)
    .join(', ');

export function labelErrors(labels: Labels): FieldError[] {
  const errors: FieldError[] = [];
  const check = (name: string, isValid: (raw: string) => boolean, message: string): void => {
    const value = labels[podSecurityLabelPrefix + name];
    if (value !== undefined && !isValid(value))
      errors.push(invalid(`metadata.labels[${podSecurityLabelPrefix}${name}]`, value, message));
  };
  for (const mode of modes) {
    check(mode, isLevel, `must be one of ${levels.join(', ')}`);
    check(
      `${mode}-version`,
      (raw) => raw === 'latest' || /^v1\.(?:0|[1-9]\d*)$/.test(raw),
      'must be "latest" or "v1.x"',
    );
  }
  return errors;
}
