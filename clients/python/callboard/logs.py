"""Reports problems that no call can raise."""

import logging
import sys
import traceback

log = logging.getLogger("callboard")


def report(text: str, error: BaseException | None = None) -> None:
    """Logs a warning, or an error with its traceback. Prints it if the program has not set up logging."""
    level = logging.WARNING if error is None else logging.ERROR
    log.log(level, "%s", text, exc_info=error)
    handlers = [*log.handlers, *logging.getLogger().handlers]
    if log.isEnabledFor(level) and all(isinstance(h, logging.NullHandler) for h in handlers):
        sys.stderr.write(text + "\n")
        if error is not None:
            traceback.print_exception(error)
