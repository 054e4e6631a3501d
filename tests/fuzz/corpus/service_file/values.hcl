
    n = [0, -12, 0x1F, 017, 1.5, 1e3, false]
    s = "\t\"\u00e9\U0001F600\101 ${f("x")}"
    doc = <<-END
      one
        two
      END
    key_prefix "a/" { policy = "read" }
    key_prefix "" { policy = "deny" }