/** The environment variables of a process, by their names. Undefined ones are not set. */
export type EnvironmentVariables = Readonly<Record<string, string | undefined>>;
