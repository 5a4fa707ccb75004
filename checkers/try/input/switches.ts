// A run of only `-f` or a command is simpler than a run of a project path, and scripts rely on
// that. This file names each difference, so that the other stages need not know how the run was
// started.

export interface Switches {
  /** Whether the progress and the findings name their phase. */
  readonly reportsPhases: boolean;
  /**
   * Whether Pods take a realistic time to start, which is skipped while a program waits for it.
   * Otherwise they start at once, and a command runs in real time, and may share the terminal.
   */
  readonly simulatesTime: boolean;
  /** Whether a failed hook is a finding, and the rules with `needsPhases` give warnings. */
  readonly appliesAllRules: boolean;
  /** Whether the CRDs, Namespaces, classes and Nodes that the project expects get stand-ins. */
  readonly providesStandIns: boolean;
  readonly skipsWebhooks: boolean;
  /** Whether a manifest may have `generateName` in place of a name, which `kubectl apply` rejects. */
  readonly generatesNames: boolean;
  /** Whether the objects are checked even if the installation has failed. */
  readonly checksFailedInstallation: boolean;
}

/**
 * @param hasPath Whether the project is given as `path` or `kustomize`.
 * @param hasPhases Whether the run has such a path, `phases` or `before`.
 */
export const chooseSwitches = (hasPath: boolean, hasPhases: boolean): Switches => ({
  reportsPhases: hasPhases,
  simulatesTime: hasPhases,
  appliesAllRules: hasPhases,
  providesStandIns: hasPath,
  skipsWebhooks: hasPath,
  generatesNames: hasPath,
  // A partly installed project would give false findings.
  checksFailedInstallation: !hasPath,
});
