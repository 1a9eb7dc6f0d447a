"""Prepares the input of bench_vectors.

usage: python3 vector_data.py FOLDER [WORD_VECTORS.npy]

It writes Fashion-MNIST from Debian's dataset-fashion-mnist as fashion.vectors. If an array of word vectors is given,
such as vocab/vectors of spaCy's en_core_web_lg, it also writes a random sample of it as words.vectors. A file has the
number of dimensions as a 32-bit integer, and then the vectors as floats. The last 1,000 vectors are the queries.
"""

import array
import ast
import gzip
import pathlib
import random
import struct
import sys

FASHION = pathlib.Path("/usr/share/datasets/fashion-mnist")
IDX_HEADER_SIZE = 16
PIXELS = 28 * 28
QUERIES = 1000
WORDS = 100000


def write_fashion(folder: pathlib.Path) -> None:
    train, test = (gzip.decompress((FASHION / f"{name}-images-idx3-ubyte.gz").read_bytes())[IDX_HEADER_SIZE:]
                   for name in ("train", "t10k"))
    pixels = array.array("f", iter(train + test[:QUERIES * PIXELS]))
    (folder / "fashion.vectors").write_bytes(struct.pack("=I", PIXELS) + pixels.tobytes())


def write_words(folder: pathlib.Path, source: pathlib.Path) -> None:
    data = source.read_bytes()
    start = 10 + struct.unpack_from("<H", data, 8)[0]
    count, dimensions = ast.literal_eval(data[10:start].decode())["shape"]
    size = 4 * dimensions
    rows = random.Random(1).sample(range(count), min(count, WORDS + QUERIES))
    vectors = b"".join(data[start + row * size:start + (row + 1) * size] for row in rows)
    (folder / "words.vectors").write_bytes(struct.pack("=I", dimensions) + vectors)


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    folder = pathlib.Path(sys.argv[1])
    folder.mkdir(parents=True, exist_ok=True)
    write_fashion(folder)
    if len(sys.argv) == 3:
        write_words(folder, pathlib.Path(sys.argv[2]))


if __name__ == "__main__":
    main()
