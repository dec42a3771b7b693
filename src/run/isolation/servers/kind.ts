/** What a kind of private server consists of. Each has a folder, and a row in `kinds.ts`. */
import type { Socket } from 'node:net';
import type { Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { Address } from '../../../supervisor/participant.ts';
import type { privateSchemes } from '../../project/implicit-services.ts';
import type { ServerProcess, ServerTemplate } from './server-process.ts';

/** The part of a kind that every test needs. Pure. */
export interface ServerKind {
  /** The first scheme of its row in the table of stores. */
  readonly scheme: (typeof privateSchemes)[number];
  /** The names of its products. */
  readonly titles: readonly string[];
  /** A request that changes nothing, and the beginning of the response in Latin-1. The request is empty if the server speaks first. */
  readonly probe: { readonly request: Buffer; readonly response: RegExp };
  /** Returns why this connection string cannot lead to a private server, with the remedy, or null. */
  refusalOf(text: string): string | null;
  /** Returns the paths at which the server of this port has its unix socket by default. */
  defaultSockets(port: number): readonly string[];
  /** Returns the port that the name of a socket has, if its names have one. */
  portOfSocket(path: string): number | null;
  /** Present if its clients take their default address from variables. */
  readonly defaults?: ClientDefaults;
  /** Present if a private server has none of development's data. */
  readonly startsEmpty?: true;
  /** Its file `server.ts` has a bundle of its own. */
  load(): Promise<ServerImplementation>;
}

export interface ClientDefaults {
  /** The variable from which clients take the port. */
  readonly portVariable: string;
  /** Returns the variables that lead a client without an address of its own there. */
  variablesFor(replacement: ReplacementAddress, env: EnvironmentVariables): Readonly<Record<string, string>>;
  /** Returns the option files to which those variables lead, by their names. Present if its clients need `ReplacementAddress.socket`. */
  filesFor?(address: Address, socket: string): Readonly<Record<string, string>>;
  /** Returns the variables with which development refuses a login that the private server accepts. */
  guardIn?(env: EnvironmentVariables): Readonly<Record<string, string>>;
  /** Matches a script that creates a server of its own, which would refuse such a login too. */
  readonly createsServer?: RegExp;
  /** Returns parts of the errors of a client that has missed this replacement: at development, or at a socket that does not exist. */
  signsOfMiss(replacement: Address): readonly string[];
  /** The change that makes a client follow the variables. */
  readonly remedy: string;
}

/** Where one program finds a private server. */
export interface ReplacementAddress {
  readonly address: Address;
  /** A unix socket, and the folder with the result of `filesFor`. */
  readonly socket: { readonly path: string; readonly files: string } | null;
}

export interface ServerImplementation {
  /**
   * Reads development, and changes nothing there. Resolves to null if that has to wait for a client, which brings a login. The error is a
   * reason with its remedy.
   */
  dump(
    development: Development,
    logins: Logins,
    onProgress: (text: string) => void,
  ): Promise<Result<Dump | null, string>>;
  /** Returns what serves the clients of one private server. It rejects if a client has left, or speaks another protocol. */
  frontendOf(server: FrontendServer): (client: Client) => Promise<void>;
  /** Returns a function that looks whether the test has needed one of `Dump.leftOut` since its last call. The error refuses the test. */
  leftOutWatchOf?(running: RunningServer): () => Promise<Result<void, string>>;
  /** Resolves to the lower-case names of the tables whose writes no rollback undoes: with their database, and without if that is unambiguous. */
  tablesWithoutTransactions?(running: RunningServer, logins: Logins): Promise<readonly string[]>;
}

/** An empty text means that the files do not say. */
export interface Login {
  readonly user: string;
  readonly password: string;
  readonly database: string;
  /** The unix socket at which development has accepted it. Absent for TCP, and for the logins of files. */
  readonly socket?: string | undefined;
}

export interface Logins {
  /** That of the keys `user` and `password`. Null if the service has neither. */
  readonly ofService: Login | null;
  readonly ofUrls: readonly Login[];
  /** Those of variables such as DB_USER, and of the files of frameworks. They may be meant for another server. */
  readonly ofSettings: readonly Login[];
  /** The key `databases`. */
  readonly databases: readonly string[] | null;
  /** Those that clients have presented, and that development has accepted. */
  readonly observed: readonly Login[];
  /** The variables of the test, in which clients find defaults such as PGUSER. */
  readonly environment: EnvironmentVariables;
}

/** A server of development. At least one of `address` and `sockets` is given. */
export interface Development {
  readonly address: Address | null;
  /** Real paths. */
  readonly sockets: readonly string[];
  /** The process that listens, if it is visible. */
  readonly pid: number | null;
}

/** Everything that is needed to start any number of equal servers. It has no password of development, unless `template.input` is a text. */
export interface Dump {
  readonly template: ServerTemplate;
  /** The databases that have been asked for. Those that development lacks are missing in the copy too. */
  readonly databases: readonly string[];
  /** The databases that the copy only lists, until their first use. */
  readonly placeholders?: readonly string[];
  /** The databases that the copy lacks, although the test could see them on development. */
  readonly leftOut?: readonly LeftOutDatabase[];
  /** The size of the copied data on development's disk. */
  readonly bytes: number;
  /** The login with which the frontend changes the private server, if it needs one. */
  readonly admin: Pick<Login, 'user' | 'password'> | null;
  /** Present if the server has no TCP port, because only processes of the test may use it. */
  readonly hasOnlySocket?: true;
  /** What could not be read, and may change a verdict. */
  readonly unread: readonly string[];
}

export interface LeftOutDatabase {
  readonly name: string;
  readonly reason: string;
}

export interface RunningServer extends ServerProcess {
  readonly dump: Dump;
}

/** A private server, as its frontend uses it. */
export interface FrontendServer {
  readonly development: Development;
  readonly logins: Logins;
  /** Null until it has started. */
  readonly running: RunningServer | null;
  /** Remembers a login that development has accepted. Its database, if any, belongs into later dumps. */
  observe(login: Login): void;
  /** Starts the server, unless it runs. Resolves to null if no login is known yet. An error has refused the test. */
  start(): Promise<Result<RunningServer | null, string>>;
  /** Runs work for which clients wait, after earlier such work. An error refuses the test. */
  whileWaiting<T>(work: (onProgress: (text: string) => void) => Promise<Result<T, string>>): Promise<Result<T, string>>;
}

export interface Client {
  /** It is paused, and allows half-open connections. */
  readonly socket: Socket;
  /** Resolves to whether it has called a unix socket, which only this user can reach. */
  hasCalledSocket(): Promise<boolean>;
  /** Resolves to whether it is a process of the test that runs as this user. That may take tens of milliseconds. */
  isKnown(): Promise<boolean>;
  /** The same, if it has called a unix socket, or if the variables of the test may have led it away from one. */
  isKnownAtSocket(): Promise<boolean>;
}
