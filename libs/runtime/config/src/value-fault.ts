/** Describes an invalid option value and its remedy. Shared by the services and the scripts. */
export interface ValueFault {
  readonly message: string;
  readonly remedy: string;
}
