// Texts about two-factor authentication.

import { texts } from "../../i18n/language";

export const TWO_FACTOR = texts("TWO_FACTOR", {
  title: "Two-factor authentication",
  app: "Authenticator app",
  enabledHint: "On. Signing in with your password also requires a code.",
  disabledHint: "Off. Set up an app to require a code when you sign in with a password.",
  setUp: "Set up",
  enrol: {
    title: "Set up two-factor authentication",
    hint: "Scan the QR code with your authenticator app, or enter the key below it. Your other sessions, including the CLI, will be signed out.",
    action: "Turn on",
  },
  replace: {
    title: "Replace your recovery codes?",
    hint: "Your current recovery codes will stop working.",
    action: "Replace codes",
  },
  remove: {
    title: "Turn off two-factor authentication?",
    hint: "Your password alone will be enough to sign in.",
    action: "Turn off",
  },
  change: {
    title: "Change your authenticator app?",
    hint: "Your current app and recovery codes will stop working. Sign in again with your password to set up the new app.",
    action: "Change app",
  },
  qrCode: "QR code for your authenticator app",
  code: "Authentication code",
  codeHint: "The six-digit code from your app.",
  anyCodeHint: "The six-digit code from your app, or a recovery code.",
  codes: "Recovery codes",
  codesLeft: (number: number) => `Unused codes: ${number}`,
  saveCodes: "Save your recovery codes",
  saveCodesHint:
    "If you lose your authenticator app, sign in with one of these codes. Each works once, and they won’t be shown again.",
  download: "Download",
  column: "Two-factor",
  on: "On",
  off: "Off",
  reset: "Reset two-factor authentication",
  resetHint: (name: string) =>
    `${name} will be signed out everywhere, and their authenticator app and recovery codes will stop working. Confirm their identity first.`,
  resetAction: "Reset",
} as const);
