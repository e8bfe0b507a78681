"""Makes every value class refuse an assignment. Import this module before any module that declares one."""

from copyhold.apis import values

values.FROZEN = True
