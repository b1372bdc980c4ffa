export const HOT_LIBRARIES: RegExp;
export const PRIVATE_NAME: RegExp;
