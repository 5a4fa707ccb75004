// The settings that simulated controllers receive.
export interface SimulationSettings {
  readonly nodeCount: number;
  /** Whether work that no container does, such as creating a Secret, blocks as on a real cluster. */
  readonly isStrict: boolean;
}
