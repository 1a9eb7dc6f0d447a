# Sources of transfer.
