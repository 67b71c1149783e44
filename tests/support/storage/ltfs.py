"""A stand-in for an LTFS tape, as a FUSE file system.

    /usr/bin/python3 ltfs.py STATE MOUNT_POINT

Files survive a restart only after `user.ltfs.sync` was set on the root, as with `sync_type=unmount`.
As in some implementations, that call returns before the index is written.
Reads, writes, index writes and `statfs` share the drive's lock; metadata doesn't need it.

The folder STATE contains:

    index/    the files as of the last index
    live/     the mounted files
    log       a line for each operation that moves the tape
    seek      if it exists, the next read beyond a file's first 2 MiB takes this many seconds
    broken    if it exists, index writes fail
"""

import errno
import os
import shutil
import sys
import threading
import time
from pathlib import Path

from fusepy import FUSE, FuseOSError, Operations


class Tape(Operations):
    use_ns = True

    def __init__(self, state: Path) -> None:
        self.state = state
        self.drive = threading.Lock()
        self.generation = 1
        self.log = (state / "log").open("a", buffering=1)
        (state / "index").mkdir(exist_ok=True)
        self.mirror("index", "live")

    def mirror(self, source: str, target: str) -> None:
        shutil.rmtree(self.state / target, ignore_errors=True)
        shutil.copytree(self.state / source, self.state / target)

    def live(self, path: str) -> Path:
        return self.state / "live" / path.lstrip("/")

    def getxattr(self, path: str, name: str) -> bytes:
        if name == "user.ltfs.volumeUUID":
            return b"30a91a08-daae-48d1-ae75-69804e61d2ea"
        if (path, name) == ("/", "user.ltfs.indexGeneration"):
            return str(self.generation).encode()
        raise FuseOSError(errno.ENODATA)

    def setxattr(self, path: str, name: str, value: bytes, options: int) -> None:
        if (path, name) == ("/", "user.ltfs.sync"):
            if (self.state / "broken").exists():
                raise FuseOSError(errno.EIO)
            threading.Timer(1, self.write_index).start()
        elif (path, name) != ("/", "user.ltfs.commitMessage"):
            raise FuseOSError(errno.EACCES)

    def write_index(self) -> None:
        with self.drive:
            self.mirror("live", "index")
            self.generation += 1
            print("index", file=self.log)

    def statfs(self, path: str) -> dict[str, int]:
        with self.drive:
            return {"f_bsize": 4096, "f_blocks": 1 << 30, "f_bfree": 1 << 30, "f_bavail": 1 << 30, "f_namemax": 255}

    def read(self, path: str, size: int, offset: int, handle: int) -> bytes:
        with self.drive:
            print("read", path, file=self.log)
            seek = self.state / "seek"
            if offset >= 2 << 20 and seek.exists():
                time.sleep(int(seek.read_text()))
                seek.unlink()
            return os.pread(handle, size, offset)

    def write(self, path: str, data: bytes, offset: int, handle: int) -> int:
        with self.drive:
            print("write", path, file=self.log)
            return os.pwrite(handle, data, offset)

    def getattr(self, path: str, handle: int | None = None) -> dict[str, int]:
        found = self.live(path).lstat()
        fields = {name: getattr(found, name) for name in ("st_ino", "st_mode", "st_nlink", "st_size")}
        return fields | {"st_mtime": found.st_mtime_ns}

    def readdir(self, path: str, handle: int) -> list[tuple[str, dict[str, int], int]]:
        return [(name, self.getattr(f"{path}/{name}"), 0) for name in os.listdir(self.live(path))]

    def open(self, path: str, flags: int) -> int:
        return os.open(self.live(path), flags)

    def create(self, path: str, mode: int) -> int:
        return os.open(self.live(path), os.O_RDWR | os.O_CREAT, mode)

    def release(self, path: str, handle: int) -> None:
        os.close(handle)

    def mkdir(self, path: str, mode: int) -> None:
        self.live(path).mkdir(mode)

    def rmdir(self, path: str) -> None:
        self.live(path).rmdir()

    def unlink(self, path: str) -> None:
        self.live(path).unlink()

    def rename(self, old: str, new: str) -> None:
        self.live(old).rename(self.live(new))

    def link(self, target: str, source: str) -> None:
        raise FuseOSError(errno.ENOSYS)


if __name__ == "__main__":
    FUSE(Tape(Path(sys.argv[1])), sys.argv[2], foreground=True, use_ino=True, big_writes=True)
